package delegation

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A zone that is delegated only to other providers is wrong, even if its parent and its NS records agree.
func TestDelegationToOthers(t *testing.T) {
	outside := policy.Member{Node: "ns1", Cluster: "192.0.2.1:7946", DNS: []string{"0.0.0.0:53"}}
	private := policy.Member{Node: "ns1", Cluster: "10.0.0.1:7946", DNS: []string{":53"}}
	for _, c := range []struct {
		what    string
		member  policy.Member
		wanted  []string
		servers []string // their addresses
		says    []string
	}{
		{"a node among them", outside, []string{"a.example", "b.example"}, []string{"198.51.100.1", "192.0.2.1"}, nil},
		{"others alone", outside, []string{"a.example", "b.example"}, []string{"198.51.100.1", "198.51.100.2"}, []string{"servers outside this cluster", "still list those servers (a.example, b.example)"}},
		{"others, and the zone has new names", outside, []string{"ns1.example"}, []string{"198.51.100.1"}, []string{"servers outside this cluster"}},
		{"nodes behind translated addresses", private, []string{"a.example"}, []string{"198.51.100.1"}, nil},
		{"others in the same private network", private, []string{"a.example"}, []string{"10.0.0.2"}, []string{"servers outside this cluster", "still list"}},
		{"servers without an address", outside, []string{"a.example"}, []string{""}, nil},
	} {
		out := dnszone.Delegation{State: dnszone.DelegationOK, Wanted: c.wanted}
		for i, addr := range c.servers {
			out.Servers = append(out.Servers, dnszone.DelegatedServer{Name: string(rune('a'+i)) + ".example", Addresses: strings.Fields(addr)})
		}

		checkDelegatedToCluster(&out, memberAddresses([]policy.Member{c.member}))
		if len(out.Warnings) != len(c.says) || (out.State == dnszone.DelegationOK) != (len(c.says) == 0) {
			t.Errorf("%s: delegation = %+v, want %d warnings, and OK only without any", c.what, out, len(c.says))
			continue
		}

		for i, text := range c.says {
			if !strings.Contains(out.Warnings[i], text) {
				t.Errorf("%s: %q lacks %q", c.what, out.Warnings[i], text)
			}
		}
	}
}
