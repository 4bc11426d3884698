package delegation

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// startParentServer starts a DNS server that acts as resolver, parent and nameserver, and returns its port. It
// delegates zone.example with the given referral, and also serves the records in more.
func startParentServer(t *testing.T, referral []string, more ...string) (port string) {
	t.Helper()
	addr := peertest.Addr(t, "127.0.0.1")
	handler := parentHandler(t, referral, more...)
	serveDNS(t, "udp", addr, handler)
	serveDNS(t, "tcp", addr, handler)

	_, port, _ = net.SplitHostPort(addr)
	return port
}

// parentHandler returns the handler of startParentServer.
func parentHandler(t *testing.T, referral []string, more ...string) dns.HandlerFunc {
	t.Helper()
	var all []dns.RR
	for _, text := range append([]string{"example. 60 IN NS ns.example.", "ns.example. 60 IN A 127.0.0.1"}, more...) {
		rr, err := dns.NewRR(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, rr)
	}

	return func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		asked := q.Question[0]
		if asked.Name == "zone.example." && asked.Qtype == dns.TypeNS {
			for _, text := range referral {
				if rr, err := dns.NewRR(text); err == nil && rr.Header().Rrtype == dns.TypeNS {
					m.Ns = append(m.Ns, rr)
				} else {
					m.Extra = append(m.Extra, rr)
				}
			}
		} else {
			for _, rr := range all {
				if rr.Header().Name == asked.Name && rr.Header().Rrtype == asked.Qtype {
					m.Answer, m.Authoritative = append(m.Answer, rr), true
				}
			}
		}
		_ = w.WriteMsg(m) // the client notices a missing response
	}
}

// serveDNS serves one network at an address until the test ends.
func serveDNS(t *testing.T, network, addr string, handler dns.HandlerFunc) {
	t.Helper()
	ready, done := make(chan struct{}), make(chan error, 1)
	s := &dns.Server{Net: network, Addr: addr, Handler: handler, NotifyStartedFunc: func() { close(ready) }}
	go func() { done <- s.ListenAndServe() }()
	select {
	case <-ready:
	case err := <-done:
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = s.Shutdown()
		<-done
	})
}

func TestDelegation(t *testing.T) {
	z, _, err := zonefile.Parse(strings.NewReader("$TTL 60\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\n@ NS ns2.example.\nns1 A 127.0.0.1\n"), dnszone.MustName("zone.example"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	loopback := []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	soa := "zone.example. 60 IN SOA ns1.zone.example. h.zone.example. 7 3600 600 86400 60"
	good := []string{"zone.example. 60 IN NS ns1.zone.example.", "zone.example. 60 IN NS ns2.example.", "ns1.zone.example. 60 IN A 127.0.0.1"}
	for what, c := range map[string]struct {
		referral, records []string
		allow             []netip.Prefix
		named             bool // the caller specifies the resolver
		state             string
		says              []string
	}{
		"right":         {good, []string{soa, "ns2.example. 60 IN A 127.0.0.1"}, loopback, true, dnszone.DelegationOK, nil},
		"not delegated": {nil, []string{soa}, loopback, false, dnszone.DelegationWarnings, []string{"enter the nameservers ns1.zone.example, ns2.example at the registrar"}},
		"no glue, another server, and DS": {
			[]string{"zone.example. 60 IN NS ns1.zone.example.", "zone.example. 60 IN NS old.example."},
			[]string{soa, "ns1.zone.example. 60 IN A 127.0.0.1", "zone.example. 60 IN DS 1 8 2 " + strings.Repeat("ab", 32)}, loopback, false, dnszone.DelegationWarnings,
			[]string{"does not list ns2.example", "no glue for the in-zone nameserver ns1.zone.example", "lists old.example", "has DS records", "the parent delegates to old.example, which does not serve the zone"},
		},
		"a nameserver that may not be asked": {
			good, []string{soa, "ns2.example. 60 IN A 127.0.0.2"}, []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, false, dnszone.DelegationUnknown, nil,
		},
		"servers that may not be asked (S-16)":    {good, []string{soa}, nil, false, dnszone.DelegationUnknown, nil},
		"a resolver that may not be asked (S-16)": {good, []string{soa}, nil, true, dnszone.DelegationUnknown, nil},
	} {
		d := zoneCheck{Guard: probes.Guard{Allow: c.allow}, Port: startParentServer(t, c.referral, c.records...)}
		var resolver netip.Addr
		d.Resolvers = []string{"127.0.0.1:" + d.Port}
		if c.named {
			d.Resolvers, resolver = nil, netip.MustParseAddr("127.0.0.1")
		}

		got := d.run(t.Context(), z, resolver)
		if got.State != c.state || (c.state == dnszone.DelegationUnknown) != (got.Problem != "") || len(got.Warnings) != len(c.says) || !slices.Equal(got.Wanted, []string{"ns1.zone.example", "ns2.example"}) {
			t.Errorf("%s: run() = %+v, want state %v, %d warnings, both wanted servers, and a problem only if unknown",
				what, got, c.state, len(c.says))
		}

		for _, text := range c.says {
			if !slices.ContainsFunc(got.Warnings, func(w string) bool { return strings.Contains(w, text) }) {
				t.Errorf("%s: nothing says %q: %q", what, text, got.Warnings)
			}
		}

		if c.state == dnszone.DelegationOK && (len(got.Servers) != 2 || !got.Servers[0].Answers || got.Servers[0].Serial != 7 || got.Parent != "example") {
			t.Errorf("%s: run() = %+v, want the parent example and 2 servers, the first answering with serial 7",
				what, got)
		}
	}
}

// The guard refuses a node's own listeners and private addresses, but the cluster's nodes must still be checked.
func TestDelegationToThisNode(t *testing.T) {
	z, _, err := zonefile.Parse(strings.NewReader("$TTL 60\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\nns1 A 127.0.0.1\n"), dnszone.MustName("zone.example"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	port := startParentServer(t, []string{"zone.example. 60 IN NS ns1.zone.example.", "ns1.zone.example. 60 IN A 127.0.0.1"},
		"zone.example. 60 IN SOA ns1.zone.example. h.zone.example. 7 3600 600 86400 60")
	addr := "127.0.0.1:" + port
	guard := probes.Guard{Own: []netip.AddrPort{netip.MustParseAddrPort(addr)}}

	for what, c := range map[string]struct {
		listeners []netip.AddrPort
		state     string
	}{
		"this node":               {dnsListeners(nil, []string{addr}), dnszone.DelegationOK},
		"this node, any address":  {dnsListeners(nil, []string{":" + port}), dnszone.DelegationOK},
		"a member":                {dnsListeners([]policy.Member{{DNS: []string{addr}}}, nil), dnszone.DelegationOK},
		"a member, any address":   {dnsListeners([]policy.Member{{Cluster: "127.0.0.1:7300", DNS: []string{"0.0.0.0:" + port}}}, nil), dnszone.DelegationOK},
		"a member's other port":   {dnsListeners([]policy.Member{{Cluster: addr, API: addr, DNS: []string{"127.0.0.1:1"}}}, nil), dnszone.DelegationUnknown},
		"not a node of a cluster": {nil, dnszone.DelegationUnknown},
	} {
		d := zoneCheck{Guard: guard, Exempt: c.listeners, Port: port, Resolvers: []string{addr}}
		if got := d.run(t.Context(), z, netip.Addr{}); got.State != c.state || len(got.Warnings) > 0 {
			t.Errorf("%s: run() = %+v, want state %v without warnings", what, got, c.state)
		}
	}
}

func TestDelegationAsksEachAddressOverTCP(t *testing.T) {
	z, _, err := zonefile.Parse(strings.NewReader("$TTL 60\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\nns1 A 127.0.0.1\n"), dnszone.MustName("zone.example"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	referral := []string{"zone.example. 60 IN NS ns1.zone.example.", "ns1.zone.example. 60 IN A 127.0.0.1", "ns1.zone.example. 60 IN A 127.0.0.2"}
	soa := "zone.example. 60 IN SOA ns1.zone.example. h.zone.example. 7 3600 600 86400 60"
	serves := parentHandler(t, referral, soa)
	for what, c := range map[string]struct {
		tcp   dns.HandlerFunc // of the second address; nil for a closed port
		warns bool
	}{
		"open":           {serves, false},
		"closed":         {nil, true},
		"silent":         {func(dns.ResponseWriter, *dns.Msg) {}, true},
		"another server": {parentHandler(t, nil), true},
	} {
		port := startParentServer(t, referral, soa)
		serveDNS(t, "udp", "127.0.0.2:"+port, serves)
		if c.tcp != nil {
			serveDNS(t, "tcp", "127.0.0.2:"+port, c.tcp)
		}

		guard := probes.Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}
		d := zoneCheck{Guard: guard, Port: port, Resolvers: []string{"127.0.0.1:" + port}}
		got := d.run(t.Context(), z, netip.Addr{})
		warned := len(got.Warnings) == 1 && strings.Contains(got.Warnings[0], "at 127.0.0.2 over UDP, but not over TCP") && strings.Contains(got.Warnings[0], "open TCP port "+port)
		if warned != c.warns || (got.State == dnszone.DelegationOK) == c.warns || !got.Servers[0].Answers {
			t.Errorf("%s: run() = %+v, want a server that answers, and a warning of TCP: %v", what, got, c.warns)
		}
	}
}
