package snapshot

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Editing records and adding services gives the same names and answers as a full compilation, and rarely needs one.
func TestEditedZonesMatchFullCompile(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	apex := dnszone.MustName("example.com")
	state := manyServices(250, nearestOf) // added services soon need another chunk
	state.Zones.Set(apex.Key(), dnszone.New(apex))
	model, _ := state.Services.Get("s1.example.com")

	names := func(s *Snapshot) (list []string) {
		for key, o := range s.zones[apex.Key()].Owners.All {
			line := fmt.Sprint(dnszone.NameOfKey(key), o.RRsets, o.Children)
			if o.Service > 0 {
				svc := s.Services.At(o.Service - 1)
				line += fmt.Sprint(svc.ID, svc.servedTTLs(), s.serviceByID(svc.ID) == svc)
			}
			list = append(list, line)
		}
		return list
	}

	var s *Snapshot
	quick := 0
	const steps = 120
	for step := range uint64(steps) {
		state = state.Clone()
		state.Index++
		name := dnszone.MustName(fmt.Sprintf("%sn%d.example.com", []string{"", "a.", "b.a.", "*."}[r.IntN(4)], r.IntN(5)))
		switch n := r.IntN(20); {
		case n == 0:
			state.Services.Delete(name.String())
		case n < 6:
			model.Rev, model.Spec.Name = 100+step, name
			state.Services.Set(name.String(), model)
		case n < 9:
			v, _ := state.Verdicts.Get("own1/a@m")
			v.Status = policy.Up + policy.Down - v.Status
			state.Verdicts.Set(v.Check, v)
		default:
			z := state.ZoneFor(name).Copy()
			if err := z.Set(name, dnszone.RRset{Type: dnszone.TypeTXT, Data: [][]byte{{1, byte(step)}}[:r.IntN(2)]}); err != nil {
				t.Fatal(err)
			}
			state.Zones.Set(apex.Key(), z)
		}

		next, err := Compile(s, state, Local{})
		if err != nil {
			t.Fatal(err)
		}

		whole, err := Compile(nil, state, Local{})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := names(next), names(whole); !slices.Equal(got, want) {
			t.Fatalf("step %d, %s:\n%q\nwant\n%q", step, name, got, want)
		}

		if s != nil && next.index == s.index {
			quick++
			if got, want := len(next.DeparturesSince(s)) > 0, len(whole.DeparturesSince(s)) > 0; got != want {
				t.Fatalf("step %d: endpoints left the answers: %v, want %v", step, got, want)
			}
		}
		s = next
	}

	if quick < steps*9/10 {
		t.Errorf("only %d of %d changes were spared a whole compilation", quick, steps)
	}
}

// A canary's draft and the next real change have the same revision number, but must not share a compiled service.
func TestDraftWithSameRevisionIsNotReused(t *testing.T) {
	base := manyServices(3, nearestOf)
	var s *Snapshot
	for _, ttl := range []units.Seconds{77, 99} {
		state := base.Clone()
		o, _ := state.Services.Get("s1.example.com")
		o.Rev, o.Spec.TTL = 1000, &policy.TTL{Min: ttl, Max: ttl}
		state.Services.Set("s1.example.com", o)
		state.Regions.Set(fmt.Sprint("r", ttl), policy.Object[policy.Region]{}) // forces a full compilation

		var err error
		if s, err = Compile(s, state, Local{}); err != nil {
			t.Fatal(err)
		}
		if got := s.serviceByID("s1.example.com").TTL; got != uint32(ttl) {
			t.Errorf("the TTL is %d, want %d", got, ttl)
		}
	}
}

// Services split the load of a pool that has a capacity, so a new one changes what the others shed.
func TestSharingABoundedPoolRecompilesItsServices(t *testing.T) {
	state := manyServices(4*churnDivisor, nearestOf)
	pool, _ := state.Pools.Get("own1")
	pool.Spec.Capacity = &policy.Capacity{Limit: 100}
	state.Pools.Set("own1", pool)

	before, err := Compile(nil, state, Local{})
	if err != nil {
		t.Fatal(err)
	}

	state = state.Clone()
	added, _ := state.Services.Get("s1.example.com")
	added.Spec.Name = dnszone.MustName("new.example.com")
	state.Services.Set(added.Spec.ID(), added)

	after, err := Compile(before, state, Local{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := after.ChangedServices(before), []string{"new.example.com", "s1.example.com"}; !slices.Equal(got, want) {
		t.Errorf("recompiled %q, want %q", got, want)
	}
}
