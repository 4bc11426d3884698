package dnsserver

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Config holds the operator's settings: the "dns" section of a node's configuration file. The zero value of each field
// selects its default. `make docs` copies the comments on its fields into the manual, so they are written for operators.
type Config struct {
	// Listen lists the addresses on which to serve UDP and TCP. Each is `IP:PORT`, or `:PORT` for all IPv4 and IPv6
	// addresses. Default `[":53"]`.
	Listen []string `json:"listen" form:"listener"`
	// Advertise is the `IP:PORT` at which other machines query the node. Without it, the node derives this
	// [DNS address](/docs/reference/node#the-dns-address) from its listeners.
	Advertise string `json:"advertise,omitempty" form:"ipPort"`
	// UDPSize is the largest UDP response in bytes, and the size advertised with EDNS: 512 to 1400 (RFC 9715). Default
	// `1232`.
	UDPSize int `json:"udpSize,omitempty"`
	// NSID identifies the server to resolvers that ask (RFC 5001), in up to 64 bytes.
	NSID string `json:"nsid,omitempty"`
	// ReadBuffer is the size of each UDP socket's receive buffer in bytes: 64 KiB to 1 GiB. Without `CAP_NET_ADMIN`,
	// the kernel's own limit also applies. Default `4194304`.
	ReadBuffer int           `json:"readBuffer,omitempty"`
	TCP        TCPConfig     `json:"tcp"`
	TLS        TLSConfig     `json:"tls,omitzero"`
	RateLimit  RateLimit     `json:"rateLimit"`
	Signing    SigningConfig `json:"signing,omitzero"`
	Chaos      ChaosConfig   `json:"chaos"`
}

// TCPConfig holds the limits on TCP connections, with and without TLS (RFC 7766, RFC 9210).
type TCPConfig struct {
	// IdleTimeout is how long a client has to send a complete query: 100ms to 1h. Partial queries and the TLS
	// handshake do not reset it. Clients that ask are told its value (RFC 7828). Default `10s`.
	IdleTimeout units.Duration `json:"idleTimeout,omitempty"`
	// WriteTimeout is how long a client has to read a response: 100ms to 1m. Default `2s`.
	WriteTimeout units.Duration `json:"writeTimeout,omitempty"`
	// MaxConns is the most TCP and TLS connections at once: 1 to 1,000,000. At the limit, a connection that has long
	// been idle is closed for each new one. Default `5000`.
	MaxConns int `json:"maxConns,omitempty"`
	// MaxConnsPerClient is the most connections from one IPv4 address or IPv6 /64. Further ones are closed at once. It
	// cannot exceed `dns.tcp.maxConns`, which also caps the default. Default `100`.
	MaxConnsPerClient int `json:"maxConnsPerClient,omitempty"`
}

// RateLimit limits UDP responses to clients whose address may be spoofed, which are those without a valid DNS cookie
// (S-01). TCP clients and clients with a valid cookie are never limited. Package limit explains the default rate.
type RateLimit struct {
	// ResponsesPerSecond is the most responses per second that one network (an IPv4 /24 or an IPv6 /56) gets: up to
	// 1,000,000, or 0 for no limit. Each zone and each kind of response (answer, NODATA, NXDOMAIN, referral, error) is
	// counted separately. A burst may use one second's worth. Default `500`.
	ResponsesPerSecond *int `json:"responsesPerSecond,omitempty"`
	// Slip is how often a response over the rate limit is sent truncated instead of being dropped: 1 to 10, or 0 to
	// drop all. With 1, all are sent, so that a real resolver can retry over TCP. With 2, every second one is dropped,
	// which halves what a victim of forged queries gets, but makes a busy PowerDNS Recursor fail lookups. Errors are
	// not truncated, because they are no larger than their queries. Default `1`.
	Slip *int `json:"slip,omitempty"`
	// Amplification is how many times larger than its query a response may be, counting IP and UDP headers, before it
	// counts as large: 3 to 100, or 0 if none does. With the default, a query of 44 bytes gets up to 259 bytes, or 13
	// IPv4 addresses, in a small response. Default `4`.
	Amplification *int `json:"amplification,omitempty"`
	// BytesPerSecond is how many bytes per second one network may get in large responses: 2,000 to 100,000,000, or 0
	// for no limit. Default `250000`.
	BytesPerSecond *int `json:"bytesPerSecond,omitempty"`
	// SignedBytesPerSecond is deprecated. It gives signed responses that many bytes per second for each network, or 0 for
	// no limit. If it is lower than the default of `bytesPerSecond`, it is that default too. If the two differ, signed
	// responses draw on neither `bytesPerSecond` nor `nodeBytesPerSecond`.
	SignedBytesPerSecond *int `json:"signedBytesPerSecond,omitempty"`
	// NodeBytesPerSecond is how many bytes per second all networks together may get from this node in large responses:
	// 2,000 to 2,000,000,000, or 0 for no limit. If you leave it out, it rises in proportion when you raise
	// `bytesPerSecond`, and is 0 if that is. Default `5000000`.
	NodeBytesPerSecond *int `json:"nodeBytesPerSecond,omitempty"`
	// Exempt lists up to 100 networks to which no limit applies, because their addresses cannot be forged from
	// outside. An empty list exempts none. Default `["127.0.0.0/8", "::1/128"]`.
	Exempt []netip.Prefix `json:"exempt,omitempty"`
}

// ChaosConfig holds the answers to identification queries of class CH (RFC 4892), at most 64 bytes each. Queries for an
// empty field are REFUSED, which is the default.
type ChaosConfig struct {
	// Version answers the CH-class queries `version.bind` and `version.server` (RFC 4892), in up to 64 bytes. Without
	// it, they get REFUSED.
	Version string `json:"version,omitempty"`
	// ID answers `id.server` and `hostname.bind` in the same way, in up to 64 bytes.
	ID string `json:"id,omitempty"`
}

// maxExemptNetworks bounds the list that is scanned for each query.
const maxExemptNetworks = 100

// The least, the default and the largest bytes per second of one network, and how many networks' worth a node has.
const (
	minBytes            = 2000
	defaultNetworkBytes = 250_000
	maxNetworkBytes     = 100_000_000
	networksPerNode     = 20
)

// defaultNodeBytes returns the default of RateLimit.NodeBytesPerSecond, which never undoes a raised or lifted limit for
// each network.
func defaultNodeBytes(perNetwork int) int {
	if perNetwork == 0 {
		return 0
	}
	return networksPerNode * min(max(perNetwork, defaultNetworkBytes), maxNetworkBytes)
}

// WithDefaults returns a copy of c with defaults in the unset fields.
func (c Config) WithDefaults() Config {
	if len(c.Listen) == 0 {
		c.Listen = []string{":53"}
	}

	setDefault(&c.UDPSize, 1232)
	setDefault(&c.ReadBuffer, 4<<20)
	setDefault(&c.TCP.IdleTimeout, units.Duration(10*time.Second))
	setDefault(&c.TCP.WriteTimeout, units.Duration(2*time.Second))
	setDefault(&c.TCP.MaxConns, 5000)
	setDefault(&c.TCP.MaxConnsPerClient, min(100, c.TCP.MaxConns))
	setDefault(&c.RateLimit.ResponsesPerSecond, new(500))
	setDefault(&c.RateLimit.Slip, new(1))
	setDefault(&c.RateLimit.Amplification, new(4))
	if signed := c.RateLimit.SignedBytesPerSecond; signed != nil && *signed >= minBytes && *signed < defaultNetworkBytes {
		setDefault(&c.RateLimit.BytesPerSecond, signed)
	}
	setDefault(&c.RateLimit.BytesPerSecond, new(defaultNetworkBytes))
	setDefault(&c.RateLimit.NodeBytesPerSecond, new(defaultNodeBytes(*c.RateLimit.BytesPerSecond)))
	c.Signing.setDefaults()

	if c.RateLimit.Exempt == nil {
		c.RateLimit.Exempt = []netip.Prefix{netip.PrefixFrom(netip.AddrFrom4([4]byte{127}), 8), netip.PrefixFrom(netip.IPv6Loopback(), 128)}
	}
	return c
}

// setDefault sets *field to value if it is zero.
func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Validate reports all invalid settings at once, as a *apierr.Error of kind Invalid with JSON pointers below /dns.
func (c Config) Validate() error {
	c = c.WithDefaults()
	var problems apierr.Problems
	validateListen(&problems, "/dns/listen", c.Listen, portDoT, "port 853 is for DNS over TLS only (RFC 7858 section 3.1); list it in dns.tls.listen")
	validateAdvertise(&problems, c.Advertise)
	c.validateTLS(&problems)
	validateRange(&problems, "/dns/udpSize", c.UDPSize, 512, 1400)
	validateRange(&problems, "/dns/readBuffer", c.ReadBuffer, 64<<10, 1<<30)
	validateRange(&problems, "/dns/tcp/idleTimeout", c.TCP.IdleTimeout, units.Duration(100*time.Millisecond), units.Duration(time.Hour))
	validateRange(&problems, "/dns/tcp/writeTimeout", c.TCP.WriteTimeout, units.Duration(100*time.Millisecond), units.Duration(time.Minute))
	validateRange(&problems, "/dns/tcp/maxConns", c.TCP.MaxConns, 1, 1_000_000)
	validateRange(&problems, "/dns/tcp/maxConnsPerClient", c.TCP.MaxConnsPerClient, 1, 1_000_000)

	if c.TCP.MaxConnsPerClient > c.TCP.MaxConns {
		problems.Add("/dns/tcp/maxConnsPerClient", "the per-client limit of %d connections exceeds maxConns (%d), the limit for all clients together; lower the first or raise the second", c.TCP.MaxConnsPerClient, c.TCP.MaxConns)
	}

	validateTextLength(&problems, "/dns/nsid", c.NSID)
	c.RateLimit.validate(&problems)
	c.Signing.validate(&problems)
	validateTextLength(&problems, "/dns/chaos/version", c.Chaos.Version)
	validateTextLength(&problems, "/dns/chaos/id", c.Chaos.ID)
	return problems.Err("the dns settings are not valid")
}

// validateAdvertise validates the advertised address, which may be empty.
func validateAdvertise(problems *apierr.Problems, text string) {
	if text == "" {
		return
	}

	addr, err := netip.ParseAddrPort(text)
	if ip := addr.Addr(); err != nil || addr.Port() == 0 || ip.Zone() != "" || !(ip.IsGlobalUnicast() || ip.IsLoopback()) {
		problems.Add("/dns/advertise", "other machines cannot query %q; write this node's own IP address and port (192.0.2.53:53, [2001:db8::53]:53)", text)
	}
}

// validateListen validates a list of listen addresses. An address with the forbidden port is reported with the given
// reason.
func validateListen(problems *apierr.Problems, at string, list []string, forbidden uint16, reason string) {
	seen := map[string]bool{}
	for i, text := range list {
		at := fmt.Sprintf("%s/%d", at, i)
		addrs, err := parseListen(text)
		switch {
		case err != nil:
			problems.Add(at, "%v", err)
		case addrs[0].Port() == forbidden:
			problems.Add(at, "%s", reason)
		case seen[text] && !strings.HasSuffix(text, ":0"):
			problems.Add(at, "%s is listed twice", text)
		}
		seen[text] = true
	}
}

// validate adds the invalid rate limit settings to problems. Defaults must have been applied.
func (r RateLimit) validate(problems *apierr.Problems) {
	for _, field := range []struct {
		at          string
		v           int
		least, most int
	}{
		{"/dns/rateLimit/responsesPerSecond", *r.ResponsesPerSecond, 1, 1_000_000},
		{"/dns/rateLimit/slip", *r.Slip, 1, 10},
		{"/dns/rateLimit/amplification", *r.Amplification, 3, 100},
		{"/dns/rateLimit/bytesPerSecond", *r.BytesPerSecond, minBytes, maxNetworkBytes},
		{"/dns/rateLimit/signedBytesPerSecond", *cmp.Or(r.SignedBytesPerSecond, new(0)), minBytes, maxNetworkBytes},
		{"/dns/rateLimit/nodeBytesPerSecond", *r.NodeBytesPerSecond, minBytes, networksPerNode * maxNetworkBytes},
	} {
		if field.v != 0 {
			validateRange(problems, field.at, field.v, field.least, field.most)
		}
	}

	if len(r.Exempt) > maxExemptNetworks {
		problems.Add("/dns/rateLimit/exempt", "the list of networks exempt from rate limiting has %d networks; the limit is %d", len(r.Exempt), maxExemptNetworks)
	}

	for i, p := range r.Exempt {
		switch {
		case !p.IsValid():
			problems.Add(fmt.Sprintf("/dns/rateLimit/exempt/%d", i), "this entry is not a network; write one as 192.0.2.0/24")
		case p != p.Masked():
			problems.Add(fmt.Sprintf("/dns/rateLimit/exempt/%d", i), "%s has host bits set; write %s", p, p.Masked())
		}
	}
}

// validateTextLength adds a problem if text is too long to include in a response.
func validateTextLength(problems *apierr.Problems, at, text string) {
	if len(text) > answer.MaxText {
		problems.Add(at, "this setting's text has %d bytes; the limit is %d", len(text), answer.MaxText)
	}
}

// validateRange adds a problem if v lies outside [lowest, highest].
func validateRange[T int | units.Duration](problems *apierr.Problems, at string, v, lowest, highest T) {
	if v < lowest || v > highest {
		problems.Add(at, "%v must be between %v and %v", v, lowest, highest)
	}
}

// parseListen parses an element of Config.Listen. It returns one address, or both wildcard addresses for ":PORT".
func parseListen(text string) ([]netip.AddrPort, error) {
	host, port, ok := strings.CutLast(text, ":")
	number, err := strconv.ParseUint(port, 10, 16)
	if !ok || err != nil {
		return nil, fmt.Errorf("%q is not an address to listen on; write ADDRESS:PORT, [IPV6]:PORT or :PORT", text)
	}

	if host == "" {
		return []netip.AddrPort{
			netip.AddrPortFrom(netip.IPv4Unspecified(), uint16(number)),
			netip.AddrPortFrom(netip.IPv6Unspecified(), uint16(number)),
		}, nil
	}

	addr, err := netip.ParseAddrPort(text)
	if err != nil {
		return nil, fmt.Errorf("%q is not an address to listen on (a DNS server cannot look up host names); write ADDRESS:PORT, [IPV6]:PORT or :PORT", text)
	}
	return []netip.AddrPort{netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())}, nil
}
