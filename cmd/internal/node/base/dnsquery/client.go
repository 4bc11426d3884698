package dnsquery

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes"
)

const Timeout = 1500 * time.Millisecond

const MaxNameservers = 32 // the most servers of the zone to query

// Client sends queries to other DNS servers. It checks each address against the rules for probes just before
// connecting (S-16). Configured resolvers are exempt, because the operator chose them.
type Client struct {
	Guard          probes.Guard
	Exempt         []netip.AddrPort // servers that may be queried whatever the guard says
	Resolvers      []string         // recursive resolvers, as HOST:PORT
	Port           string           // of nameservers; 53 except in tests
	WantSignatures bool             // set the DO bit, to get signatures
	TCPOnly        bool             // skip UDP
	OnFailure      func()           // called for each query that no server answers; may be nil
}

// refusal is the guard's reason for not sending a query.
type refusal struct{ error }

// NotSent reports whether an error from Query means that the query never left this node, because of the guard or
// because the node has no route, as to IPv6 addresses. Such an error says nothing about the server.
func NotSent(err error) bool {
	var refused refusal
	return errors.As(err, &refused) || errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)
}

// WithPort adds the nameserver port to each address.
func (c *Client) WithPort(addresses []string) (list []string) {
	for _, a := range addresses {
		list = append(list, net.JoinHostPort(a, c.Port))
	}
	return list
}

// Query queries up to three servers in turn, and returns the first response. It retries over TCP after a truncated one.
// If guarded is set, the addresses must pass the guard. If all fail, it prefers the error of a query that was sent.
func (c *Client) Query(ctx context.Context, servers []string, guarded, recurse bool, name string, typ uint16) (*dns.Msg, error) {
	dialer := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil || !guarded || slices.Contains(c.Exempt, to) {
			return err
		}
		if err := c.Guard.Check(to); err != nil {
			return refusal{err}
		}
		return nil
	}}

	client := dnsclient.Client{Timeout: Timeout, Dialer: dialer, TCPOnly: c.TCPOnly}
	q := new(dns.Msg).SetQuestion(name, typ)
	q.RecursionDesired = recurse
	q.SetEdns0(1232, c.WantSignatures)

	failure := errors.New("the server to query has no address")
	for i, server := range servers[:min(len(servers), 3)] {
		m, _, err := client.Exchange(ctx, q, server)
		if err == nil {
			return m, nil
		}
		if i == 0 || !NotSent(err) {
			failure = err
		}
	}

	if c.OnFailure != nil {
		c.OnFailure()
	}
	return nil, failure
}

// SystemResolvers returns the resolvers currently in /etc/resolv.conf, as HOST:PORT.
func SystemResolvers() (list []string) {
	if c, err := dns.ClientConfigFromFile("/etc/resolv.conf"); err == nil {
		for _, s := range c.Servers {
			list = append(list, net.JoinHostPort(s, c.Port))
		}
	}
	return list
}

// ResolveHost resolves a host's A and AAAA records with the given query function, ignoring errors.
func ResolveHost(req func(string, uint16) (*dns.Msg, error), host string) (list []string) {
	for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		m, err := req(host, typ)
		if err != nil {
			continue
		}

		for _, rr := range m.Answer {
			switch rr := rr.(type) {
			case *dns.A:
				list = append(list, rr.A.String())
			case *dns.AAAA:
				list = append(list, rr.AAAA.String())
			}
		}
	}

	return list
}

// NormalizeName returns name in lower case, without the trailing dot.
func NormalizeName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// ApexNameservers returns the sorted targets of the NS records at a zone's apex.
func ApexNameservers(z *dnszone.Zone) []string {
	list := []string{}
	if o, ok := z.Owners.Get(z.Name.Key()); ok {
		if set := o.Find(dns.TypeNS); set != nil {
			for _, data := range set.Data {
				if text, err := zonefile.FormatRData(dns.TypeNS, data); err == nil {
					list = append(list, NormalizeName(text))
				}
			}
		}
	}

	slices.Sort(list)
	return list
}
