package snapshot

import (
	"math/rand/v2"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Records hide and reappear as records, services and endpoints change, and earlier snapshots stay as they were.
func TestServicesHideThePrimarysRecords(t *testing.T) {
	r, apex := rand.New(rand.NewPCG(5, 6)), dnszone.MustName("example.com")
	names := []dnszone.Name{dnszone.MustName("a.example.com"), dnszone.MustName("b.a.example.com")}
	types := []uint16{dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeCNAME, dnszone.TypeTXT}
	endpoints := []policy.Endpoint{ // they answer the first three types
		{Address: netip.MustParseAddr("192.0.2.1")}, {Address: netip.MustParseAddr("2001:db8::1")}, {Hostname: dnszone.MustName("cdn.example")},
	}
	state := manyServices(100, nearestOf)
	state.Zones.Set(apex.Key(), dnszone.New(apex))
	state.Fetched.Set(apex.Key(), policy.SecondaryZoneState{Zone: apex})

	check := func(s *Snapshot, answered uint16) {
		for name, set := range s.State.ZoneFor(apex).Sets {
			want := s.State.Services.Has(name.String()) && (set.Type == answered || set.Type == dnszone.TypeCNAME || answered == dnszone.TypeCNAME ||
				(set.Type == dnszone.TypeAAAA && s.State.Feature >= feature.Unsteered))
			if o, _ := s.zones[apex.Key()].Owners.Get(name.Key()); (o.Find(set.Type) == nil) != want {
				t.Fatalf("at index %d, type %d of %s: hidden should be %v", s.State.Index, set.Type, name, want)
			}
		}
	}

	var prev *Snapshot
	kind := 0
	for step := range uint64(300) {
		state = state.Clone()
		state.Index++
		state.Feature = feature.Unsteered - int(step/10%2)
		name, before := names[r.IntN(2)], kind
		switch n := r.IntN(6); {
		case n == 0 || step == 0:
			kind = r.IntN(3)
			state.Pools.Set("p", policy.Object[policy.Pool]{Rev: step, Spec: policy.Pool{Name: "p", Endpoints: endpoints[kind : kind+1]}})
		case n == 1:
			state.Services.Delete(name.String())
		case n == 2:
			state.Services.Set(name.String(), policy.Object[policy.Service]{Rev: step, Spec: policy.Service{Name: name, Steer: policy.Steering{Pool: "p"}}})
		default:
			z := state.ZoneFor(apex).Copy()
			if err := z.Set(name, dnszone.RRset{Type: types[r.IntN(4)], Data: [][]byte{{0}}[:r.IntN(2)]}); err != nil {
				t.Fatal(err)
			}
			state.Zones.Set(apex.Key(), z)
		}

		s, err := Compile(prev, state, Local{})
		if err != nil {
			t.Fatal(err)
		}

		check(s, types[kind])
		if prev != nil {
			check(prev, types[before])
		}
		prev = s
	}
}
