package delegation

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestDelegationToOneNode(t *testing.T) {
	nodes := []policy.Member{
		{Node: "a", DNSAddress: "192.0.2.1:53", DNS: []string{"192.0.2.1:53", "[2001:db8::1]:53", "203.0.113.53:53"}},
		{Node: "b", DNSAddress: "192.0.2.2:53", DNS: []string{"10.0.0.2:53", "203.0.113.53:53"}},
		{Node: "c", DNSAddress: "c.example.net:53", DNS: []string{":53"}},
	}
	resolve := func(string) []string { return []string{"192.0.2.3"} }

	for name, c := range map[string]struct {
		nodes     int
		addresses string // one for each nameserver
		want      string
	}{
		"one of three":          {3, "192.0.2.2", dnszone.DelegationWarnings},
		"two names of one node": {3, "192.0.2.1 2001:db8::1", dnszone.DelegationWarnings},
		"known by its hostname": {3, "192.0.2.3", dnszone.DelegationWarnings},
		"two nodes":             {3, "192.0.2.1 192.0.2.2", dnszone.DelegationOK},
		"anycast":               {3, "203.0.113.53", dnszone.DelegationOK},
		"a second provider":     {3, "192.0.2.1 198.51.100.1", dnszone.DelegationOK},
		"the only node":         {1, "192.0.2.1", dnszone.DelegationOK},
	} {
		d := delegatedTo(strings.Fields(c.addresses)...)
		evaluate(d, false, hostsOf(nodes[:c.nodes], resolve))
		if d.State != c.want {
			t.Errorf("%s: got %s %q, want %s", name, d.State, d.Warnings, c.want)
		}
	}

	d := delegatedTo("192.0.2.1", "192.0.2.2")
	d.Wanted = d.Wanted[:1]
	evaluate(d, false, hostsOf(nodes, resolve))
	if len(d.Warnings) != 1 || strings.Contains(d.Warnings[0], "remove") {
		t.Errorf("got %q, want only the advice to add the second node to the zone", d.Warnings)
	}
}

// delegatedTo returns a delegation to a.zone.example, b.zone.example and so on, with glue.
func delegatedTo(addresses ...string) *dnszone.Delegation {
	d := &dnszone.Delegation{Zone: "zone.example"}
	glue := map[string][]string{}
	for i, a := range addresses {
		name := string(rune('a'+i)) + ".zone.example"
		glue[name] = []string{a}
		d.Wanted = append(d.Wanted, name)
		d.Servers = append(d.Servers, dnszone.DelegatedServer{Name: name, Addresses: glue[name], Answers: true})
	}

	d.Parents = []dnszone.ParentServer{{NS: slices.Clone(d.Wanted), Glue: glue}}
	return d
}

// stateWithZone returns a state in which zone.example has an SOA record and the given ones.
func stateWithZone(t *testing.T, records string) *policy.State {
	t.Helper()

	text := "$TTL 60\n@ SOA a h 1 3600 600 86400 60\n" + records + "\n"
	z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName("zone.example"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	s.Zones.Set(z.Name.Key(), z)
	return s
}

func TestGlueMustMatchTheZone(t *testing.T) {
	s := stateWithZone(t, "@ NS a\n@ NS b\n@ NS c\na A 192.0.2.1\nb A 192.0.2.99")
	got := glueWarnings(s, dnszone.MustName("zone.example"), delegatedTo("192.0.2.1", "192.0.2.2", "192.0.2.3"))
	if len(got) != 2 || !strings.Contains(got[0], "c.zone.example has no address") || !strings.Contains(got[1], "192.0.2.2") {
		t.Errorf("got %q, want warnings about c's missing address and b's glue", got)
	}
}

func TestSubdomainHasNoRegistrar(t *testing.T) {
	for zone, want := range map[string]string{"example.co.uk": "at the registrar", "gtm.example.com": "in the parent zone"} {
		d := &dnszone.Delegation{Zone: zone, Wanted: []string{"ns1." + zone}, Parents: []dnszone.ParentServer{{Name: "parent"}}}
		evaluate(d, false, nil)
		if !slices.ContainsFunc(d.Warnings, func(w string) bool { return strings.HasSuffix(w, want) }) {
			t.Errorf("%s: got %q, want %q", zone, d.Warnings, want)
		}
	}
}
