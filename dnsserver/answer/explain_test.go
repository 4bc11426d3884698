package answer

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// genSubnet generates private and public subnets of several lengths. Configurations and clients both use it, so that
// they overlap.
func genSubnet() *rapid.Generator[netip.Prefix] {
	return rapid.Custom(func(t *rapid.T) netip.Prefix {
		base := netip.MustParseAddr(rapid.SampledFrom([]string{"10.0.0.0", "10.1.0.0", "10.1.2.0", "10.2.0.0", "172.16.4.0", "192.168.1.0", "100.64.0.0", "91.10.0.0", "8.8.8.0", "fd00:1::", "fd00:1:2::", "2003:1::"}).Draw(t, "net"))
		bits := rapid.SampledFrom([]int{8, 12, 16, 20, 24, 32}).Draw(t, "bits")
		if base.Is6() {
			bits = 24 + bits
		}
		return netip.PrefixFrom(base, bits).Masked()
	})
}

// The DNS answer and its scope match what explain reports, whatever the configuration knows about the client's network.
func TestExplainMatchesAnswer(t *testing.T) {
	base := steeredState(t)
	rapid.Check(t, func(rt *rapid.T) {
		state := base.Clone()
		nets := rapid.SliceOfNDistinct(genSubnet(), 0, 4, netip.Prefix.String)
		for i, p := range nets.Draw(rt, "places") {
			o := location.Override{CIDR: p, Country: []string{"DE", "US"}[i%2]}
			state.Places.Set(o.ID(), policy.Object[location.Override]{Rev: 1, Spec: o})
		}

		branch := func(pool string, cidrs []netip.Prefix) policy.Branch {
			b := policy.Branch{Pool: pool}
			if len(cidrs) > 0 {
				b.Match = &policy.Match{CIDRs: cidrs}
			}
			return b
		}

		cidrs := nets.Draw(rt, "cidrs")
		half := len(cidrs) / 2
		steer := policy.Steering{Nearest: []policy.Branch{branch("us", nil), branch("eu", nil)}}
		if half > 0 {
			steer = policy.Steering{Geo: []policy.Branch{branch("us", cidrs[:half]), branch("eu", cidrs[half:])}, Default: &policy.Steering{Pool: "four"}, Fence: rapid.Bool().Draw(rt, "fence")}
		}

		s := policy.Service{Name: dnszone.MustName("www.example.test"), TTL: fixedTTL(30), Steer: steer}
		if rapid.Bool().Draw(rt, "sticky") {
			s.Sticky = &policy.Sticky{IPv4: 24, IPv6: 56}
		}

		state.Services.Set(s.ID(), policy.Object[policy.Service]{Rev: 1, Spec: s})
		v := viewOf(t, state, snapshot.Local{Geo: geo.EmptyTable()})
		for range 8 {
			client := genSubnet().Draw(rt, "client")
			m := askECS(t, v, "www.example.test", dns.TypeA, client.Addr().String(), client.Bits())
			x, err := v.snapshot.Explain(snapshot.ExplainQuery{Name: s.Name, Type: dnszone.TypeA, Client: client, Told: true, Resolver: resolver})
			if err != nil {
				rt.Fatal(err)
			}

			var want []string
			for _, d := range x.Distribution {
				slices.Sort(d.Answers)
				want = append(want, strings.Join(d.Answers, " "))
			}

			if got := sortedAddresses(m); !slices.Contains(want, got) || scopeOf(m) != int(x.Scope) {
				rt.Fatalf("%v is answered %s with scope %d, and explained %q with scope %d: %q", client, got, scopeOf(m), want, x.Scope, x.Reasons)
			}
		}
	})
}

// sortedAddresses returns the A records of an answer, sorted and joined.
func sortedAddresses(m *dns.Msg) string {
	var list []string
	for _, rr := range m.Answer {
		list = append(list, fmt.Sprint(rr.(*dns.A).A))
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

// scopeOf returns the ECS scope of a response, or -1 if it has no ECS option.
func scopeOf(m *dns.Msg) int {
	for _, o := range m.IsEdns0().Option {
		if s, ok := o.(*dns.EDNS0_SUBNET); ok {
			return int(s.SourceScope)
		}
	}
	return -1
}

// A private subnet that the configuration locates is steered by that location. Any other is steered by the resolver's
// address.
func TestPrivateSubnets(t *testing.T) {
	state := steeredState(t)
	for cidr, country := range map[string]string{"10.1.0.0/16": "DE", "10.2.0.0/16": "US"} {
		o := location.Override{CIDR: netip.MustParsePrefix(cidr), Country: country}
		state.Places.Set(o.ID(), policy.Object[location.Override]{Rev: 1, Spec: o})
	}

	v := viewOf(t, state, snapshot.Local{Geo: geo.EmptyTable()})
	for _, c := range []struct {
		client string
		bits   int
		want   string
		scope  int
	}{
		{"10.1.2.0", 24, "203.0.113.2 203.0.113.3", 16},
		{"10.2.2.0", 24, "203.0.113.1", 16},
		{"10.3.2.0", 24, "203.0.113.1", 24}, // the resolver has no location, so the first branch wins
		{"10.0.0.0", 8, "203.0.113.1", 8},
	} {
		if m := askECS(t, v, "www.example.test", dns.TypeA, c.client, c.bits); sortedAddresses(m) != c.want || scopeOf(m) != c.scope {
			t.Errorf("%s/%d is answered %s with scope %d, want %s with %d", c.client, c.bits, sortedAddresses(m), scopeOf(m), c.want, c.scope)
		}
	}
}
