package snapshot

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// sharingServices returns a state whose services alternate between two trees. Both use the pool shared0-eu, in a branch
// whose place is derived from its pools.
func sharingServices() *policy.State {
	state := manyServices(20, nearestOf)
	pool := func(name string) policy.Branch { return policy.Branch{Pool: name} }
	far := policy.Branch{Weighted: []policy.Branch{pool("shared0-eu"), pool("shared0-ap")}}
	for i := range 20 {
		o, _ := state.Services.Get(fmt.Sprintf("s%d.example.com", i))
		o.Spec.Steer = nearestOf(far, pool(fmt.Sprint("own", i%2)))
		state.Services.Set(o.Spec.ID(), o)
	}
	return state
}

func withPoolEdited(state *policy.State, edit func(*policy.Pool)) *policy.State {
	state = state.Clone()
	state.Index++
	o, _ := state.Pools.Get("shared0-eu")
	o.Rev, o.Spec.Endpoints = state.Index, slices.Clone(o.Spec.Endpoints)
	edit(&o.Spec)
	state.Pools.Set(o.Spec.Name, o)
	return state
}

func mustCompile(t *testing.T, prev *Snapshot, state *policy.State) *Snapshot {
	t.Helper()
	s, err := Compile(prev, state, Local{Geo: embedded(t)})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// An edit that keeps a pool's shape defers the evaluation of its services. Every edit gives the same result as a full
// compilation.
func TestEditedPoolsMatchFullCompile(t *testing.T) {
	prev := mustCompile(t, nil, sharingServices())
	prev.Finish(func() bool { return true })
	for name, c := range map[string]struct {
		later bool
		edit  func(*policy.Pool)
	}{
		"address":  {true, func(p *policy.Pool) { p.Endpoints[0].Address = netip.MustParseAddr("192.0.2.1") }},
		"name":     {true, func(p *policy.Pool) { p.Endpoints[0].Name = "c" }},
		"monitor":  {true, func(p *policy.Pool) { p.Monitor = "" }},
		"family":   {false, func(p *policy.Pool) { p.Endpoints[0].Address = netip.MustParseAddr("2001:db8::1") }},
		"region":   {false, func(p *policy.Pool) { p.Region = "us" }},
		"weight":   {false, func(p *policy.Pool) { p.Endpoints[0].Weight = new(50) }},
		"endpoint": {false, func(p *policy.Pool) { p.Endpoints = p.Endpoints[:1] }},
		"capacity": {false, func(p *policy.Pool) { p.Capacity = &policy.Capacity{Limit: 10} }},
		"alias":    {false, toAlias},
	} {
		state := withPoolEdited(prev.State, c.edit)
		s, whole := mustCompile(t, prev, state), mustCompile(t, nil, state)
		if later := s.Services.Last(0) == prev.Services.At(0); later != c.later {
			t.Errorf("%s: left for later is %t", name, later)
		}
		if got, want := describe(s, prev), describe(whole, prev); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
		if got, want := s.Services.At(0).AppendTypes(nil), whole.Services.At(0).AppendTypes(nil); !slices.Equal(got, want) {
			t.Errorf("%s: types %v, want %v", name, got, want)
		}
	}
}

// An alias serves both families, so only its CNAME distinguishes it from a dual-stack endpoint.
func TestADualStackEndpointThatBecomesAnAlias(t *testing.T) {
	state := withPoolEdited(sharingServices(), func(p *policy.Pool) { p.Endpoints[0].Addresses = []netip.Addr{netip.MustParseAddr("2001:db8::1")} })
	s := mustCompile(t, mustCompile(t, nil, state), withPoolEdited(state, toAlias))
	if types := s.Services.At(0).AppendTypes(nil); !slices.Contains(types, dnszone.TypeCNAME) {
		t.Errorf("the service has the types %v", types)
	}
}

func toAlias(p *policy.Pool) {
	p.Endpoints[0] = policy.Endpoint{Name: "a", Hostname: dnszone.MustName("lb.example.net")}
}

// Identically steered services share their answers, but only the one with a long name may need a size warning.
func TestPoolWarningsCheckEachName(t *testing.T) {
	state := sharingServices()
	o, _ := state.Services.Get("s0.example.com")
	o.Spec.Name = dnszone.MustName(strings.Repeat(strings.Repeat("z", 60)+".", 3) + "example.com")
	state.Services.Set(o.Spec.ID(), o)

	s := mustCompile(t, mustCompile(t, nil, state), withPoolEdited(state, func(p *policy.Pool) {
		for i := range 68 {
			p.Endpoints[0].Addresses = append(p.Endpoints[0].Addresses, netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}))
		}
	}))
	got := slices.DeleteFunc(s.PoolWarnings("shared0-eu"), func(text string) bool { return !strings.Contains(text, "fragmented") })
	if want := s.ServiceWarnings(o.Spec.ID()); len(got) != 1 || !slices.Equal(got, want) {
		t.Errorf("%q, want one: %q", got, want)
	}
}
