package probes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/internal/route"
	"github.com/meridian-gtm/meridian/probes/internal/timeout"
)

// Target is a check together with the settings and state of one probe of it.
type Target struct {
	Check policy.Check
	Guard Guard
	// Secret returns a credential that the check refers to. The value goes into the request and nowhere else.
	Secret func(name string) (string, error)
	// Resolver looks up host names. If it is nil, Go's resolver is used with the system's configuration.
	Resolver *net.Resolver
	// Roots verifies certificates unless the monitor has its own CA. If it is nil, the system's roots are used.
	Roots *x509.CertPool
	// Exec maps the command names that exec monitors may use to absolute paths. It is probing.exec in the node's
	// configuration.
	Exec map[string]string
	// Trace, if set, receives the probe's timings and findings.
	Trace *Trace
	// PEMs caches parsed certificates between probes. If it is nil, each probe parses them again.
	PEMs *PEMCache

	prober     *Prober             // holds the findings of other probes; may be nil
	lookups    Lookups             // behind Resolver; may be nil
	loop       error               // the host leads back to its own service, so the probe is not made
	longCall   bool                // the request may take far longer than a probe; see watchPeer
	caSecret   string              // the secret that Roots came from, if any
	clientCert *tls.Certificate    // nil: none
	verifyPeer func() error        // verifies the certificate of the last handshake
	chain      []*x509.Certificate // as the server sent it in the last handshake
	pins       []publicKey         // if any, they replace Roots and the name check
	stage      handshakeStage
	conn       *timeout.Conn // the last TCP connection
	judged     bool          // the result follows from the server's replies, even if the timeout has passed since

	// connect replaces the network in tests.
	connect func(port int) net.Conn
}

// requireVerifiedServer returns an error if the server's certificate is invalid, even if the monitor does not require a
// valid one. Call it before sending a credential over TLS. Both arguments go into the message.
func (t *Target) requireVerifiedServer(credential, advice string) error {
	if err := t.verifyPeer(); err == nil || asDefect(err) != nil {
		return err
	}
	return notSent("not probed: the server's certificate is not valid, so %s was not sent; %s", credential, advice)
}

// isLocalError reports whether err is caused by this node, and so implies nothing about the target.
func isLocalError(err error) bool {
	var r *notSentError
	return errors.As(err, &r) || asDefect(err) != nil
}

// port returns the endpoint's own port, or monitorPort if it has none.
func (t *Target) port(monitorPort int) int {
	if t.Check.Port != 0 {
		return t.Check.Port
	}
	return monitorPort
}

// resolver returns t.Resolver, or Go's own resolver if that is nil.
func (t *Target) resolver() *net.Resolver {
	if t.Resolver == nil {
		return &net.Resolver{PreferGo: true}
	}
	return t.Resolver
}

// resolveAllowed returns the first address of the check's host that the Guard allows, for probes that do not dial. The
// caller must not resolve the name again.
func (t *Target) resolveAllowed(ctx context.Context, port int) (netip.Addr, error) {
	start := time.Now()
	t.Trace.host = t.pinned(t.Check.Host)
	list, err := t.resolver().LookupNetIP(ctx, "ip", t.Trace.host)
	t.Trace.lookupFailed = err != nil
	if err != nil {
		return netip.Addr{}, err
	}

	t.Trace.DNS = time.Since(start)
	var refused error
	for _, a := range list {
		a = a.Unmap()
		if err := t.Guard.Check(netip.AddrPortFrom(a, uint16(port))); err == nil {
			t.Trace.Address = netip.AddrPortFrom(a, uint16(port))
			t.Trace.tried = &addrList{a}
			if route.LacksFamily(a) { // the resolver sorts such addresses last
				t.Trace.unroutable = a
			}
			return a, nil
		} else if refused == nil {
			refused = err
		}
	}

	return netip.Addr{}, refused
}

// openSecret returns the value of a credential, or "" if ref is nil. It hides Secret's error, which might contain the
// value.
func (t *Target) openSecret(ref *secrets.Ref) (string, error) {
	if ref == nil {
		return "", nil
	}
	if t.Secret == nil {
		return "", notSent("not probed: this node cannot decrypt secrets")
	}

	value, err := t.Secret(ref.Secret)
	if err != nil {
		return "", notSent("not probed: secret %q is missing or cannot be decrypted; set it again with meridian secret set", ref.Secret)
	}
	return value, nil
}

// expandService replaces "{service}" in text with the service's name, and converts the result to ASCII. A wildcard
// label becomes "meridian-probe".
func (t *Target) expandService(text string) string {
	service := strings.TrimSuffix(t.Check.Service, ".")
	if rest, ok := strings.CutPrefix(service, "*."); ok {
		service = "meridian-probe." + rest
	}
	text = strings.ReplaceAll(text, "{service}", service)
	if ascii, err := dnszone.ASCIIName(text); err == nil {
		return ascii // as browsers send it
	}
	return text
}
