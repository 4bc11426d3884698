package delegation

import (
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const (
	testHost = "www.example.org"
	hostKey  = policy.HostEntry + testHost
	alias    = testHost + ". CNAME www.example.com."
	static   = testHost + ". A 203.0.113.1"
)

// stateWithHost returns a state whose services in example.com have a monitor that asks for testHost.
func stateWithHost(t *testing.T, nodes int) *policy.State {
	const text = "$TTL 60\n@ SOA ns1 h 7 3600 600 86400 60\n@ NS ns1\nns1 A 192.0.2.1\nold.apps A 203.0.113.1\n"
	z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	nodetest.Must(t, err)

	s := nodetest.State(nodes)
	s.Feature = feature.Bypasses
	s.Zones.Set(z.Name.Key(), z)
	s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "tcp", HTTP: &monitor.HTTPCheck{Host: "WWW.example.org:8080"}}})

	wildcard := policy.Service{Name: dnszone.MustName("*.apps.example.com"), Steer: policy.Steering{Pool: "web"}}
	s.Services.Set(wildcard.ID(), policy.Object[policy.Service]{Spec: wildcard})
	return s
}

// resolved returns a resolver's response with some records, which are separated by commas.
func resolved(t *testing.T, records string) *dns.Msg {
	m := &dns.Msg{RecursionAvailable: true}
	for text := range strings.SplitSeq(records, ",") {
		rr, err := dns.NewRR(text)
		nodetest.Must(t, err)
		m.Answer = append(m.Answer, rr)
	}
	return m
}

func whereTo(p *policy.EntryPoint) string {
	switch {
	case p == nil:
		return "unknown"
	case p.Elsewhere != "":
		return "elsewhere"
	}
	return "here"
}

func TestWhereAHostLeads(t *testing.T) {
	s := stateWithHost(t, 1)
	for records, want := range map[string]string{
		alias:  "here",
		static: "elsewhere",

		"www.example.org. CNAME a.example.,a.example. CNAME WWW.example.com.": "here",
		"www.example.org. CNAME a.example.,a.example. CNAME www.example.org.": "elsewhere",
		"www.example.org. CNAME a.b.apps.example.com.":                        "here",
		"www.example.org. CNAME old.apps.example.com.":                        "elsewhere",
	} {
		if got := whereTo(judgeHost(s, testHost, resolved(t, records))); got != want {
			t.Errorf("%s: got %s, want %s", records, got, want)
		}
	}
}

func TestWhereAZoneLeads(t *testing.T) {
	const public, private = "192.0.2.1:7300", "10.0.0.1:7300"

	s := stateWithHost(t, 1)
	z := s.ZoneFor(dnszone.MustName("example.com"))
	for what, c := range map[string]struct{ node, server, parentError, want string }{
		"a node":                                 {public, "ns.example.net 192.0.2.1", "", "here"},
		"a node behind NAT":                      {private, "ns1.example.com 192.0.2.1", "", "here"},
		"a node behind NAT, beside a public one": {"203.0.113.9:7300", "ns1.example.com 192.0.2.1", "", "unknown"},
		"no delegation":                          {public, "", "", "elsewhere"},
		"a silent parent":                        {public, "", "timeout", "unknown"},
		"another provider":                       {private, "ns.example.net 198.51.100.1", "", "elsewhere"},
		"other glue":                             {private, "ns1.example.com 198.51.100.1", "", "elsewhere"},
		"a failed lookup of the server":          {public, "ns1.example.com", "", "unknown"},
	} {
		d := dnszone.Delegation{Zone: "example.com", Wanted: []string{"ns1.example.com"}, Parents: []dnszone.ParentServer{{Error: c.parentError}}}
		if f := strings.Fields(c.server); len(f) > 0 {
			d.Servers = []dnszone.DelegatedServer{{Name: f[0], Addresses: f[1:], Answers: true}}
		}

		check := zoneCheck{nodes: []policy.Member{{Cluster: c.node}}}
		if got := whereTo(check.judgeZone(s, z, d)); got != c.want {
			t.Errorf("%s: got %s, want %s", what, got, c.want)
		}
	}
}

func TestHostMustReachItsOwnService(t *testing.T) {
	s := stateWithHost(t, 1)
	s.EntryPoints.Set(hostKey, policy.EntryPoint{Service: "www.example.com"})

	dangling := resolved(t, alias)
	dangling.Rcode = dns.RcodeNameError
	for _, m := range []*dns.Msg{dangling, resolved(t, "www.example.org. CNAME a.apps.example.com.")} {
		if got := whereTo(judgeHost(s, testHost, m)); got != "elsewhere" {
			t.Errorf("got %s, want elsewhere for %v", got, m)
		}
	}
}
