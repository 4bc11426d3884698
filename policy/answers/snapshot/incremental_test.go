package snapshot

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Adding and deleting services and pools, among other changes, gives the same result as a full compilation, and rarely
// needs one.
func TestAddAndDeleteMatchFullCompile(t *testing.T) {
	steps := 240
	if testing.Short() {
		steps = 30
	}

	compile := func(prev *Snapshot, state *policy.State) *Snapshot {
		s, err := Compile(prev, state, Local{})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}

	r := rand.New(rand.NewPCG(5, 6))
	apex := dnszone.MustName("example.com")
	state := manyServices(770, nearestOf) // so that the last chunk is added and removed
	state.Zones.Set(apex.Key(), dnszone.New(apex))
	s, quick := compile(nil, state), 0
	for step := range steps {
		state = state.Clone()
		state.Index++
		for range 1 + r.IntN(3) {
			addOrDelete(r, state)
		}

		next := compile(s, state)
		if next.index == s.index {
			quick++
		}

		if step%4 == 3 { // in between, leave many services unevaluated
			next.Finish(func() bool { return true })
			got, want := describe(next, s), describe(compile(nil, state), s)
			for i := range max(len(got), len(want)) {
				if i >= min(len(got), len(want)) || got[i] != want[i] {
					t.Fatalf("step %d: %q, want %q", step, got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
				}
			}
		}
		s = next
	}

	if quick < steps*9/10 {
		t.Errorf("only %d of %d changes were spared a whole compilation", quick, steps)
	}
}

// addOrDelete randomly adds or deletes a service and its pool, or makes another change.
func addOrDelete(r *rand.Rand, s *policy.State) {
	id := fmt.Sprintf("s%d.example.com", 760+r.IntN(16)) // changeSomething leaves these alone
	switch r.IntN(5) {
	case 0:
		s.Services.Delete(id)
	case 1:
		pool, _ := s.Pools.Get(fmt.Sprint("own", r.IntN(600)))
		pool.Spec.Name = fmt.Sprint("new", r.IntN(100))
		s.Pools.Set(pool.Spec.Name, pool)
		steering := nearestOf(policy.Branch{Pool: pool.Spec.Name}, policy.Branch{Pool: "shared1-us"})
		s.Services.Set(id, policy.Object[policy.Service]{Rev: s.Index, Spec: policy.Service{Name: dnszone.MustName(id), Steer: steering}})
	default:
		changeSomething(r, s)
	}
}

// describe returns a sorted description of a snapshot and its departures since prev that does not depend on list
// indexes.
func describe(s, prev *Snapshot) []string {
	list := append(s.Warnings(), fmt.Sprint(s.Services.Len(), slices.Sorted(maps.Keys(s.classifiers))))
	for _, z := range s.zones {
		for key, o := range z.Owners.All {
			list = append(list, fmt.Sprint(key, o.Children))
			if o.Service > 0 {
				svc := s.Services.At(o.Service - 1)
				list = append(list, fmt.Sprint(key, svc.ID, svc.servedTTLs(), svc.Sets, s.serviceByID(svc.ID) == svc))
			}
		}
	}

	for i, p := range s.Pools() {
		for _, user := range s.dependentsOf([]int32{int32(i)}) {
			list = append(list, fmt.Sprint(p.Name, " serves ", s.Services.At(user).ID, " of ", s.dependentCount(p.Name)))
		}
	}

	for _, d := range s.DeparturesSince(prev) {
		for _, svc := range d.Services {
			list = append(list, fmt.Sprint(d.Endpoint, " left ", svc, d.TTL, d.Stays))
		}
	}

	slices.Sort(list)
	return list
}

func TestPoolWarningsAreThoseOfItsServices(t *testing.T) {
	s, err := Compile(nil, manyServices(3, nearestOf), Local{}) // without geographic data, no branch is the nearest
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.PoolWarnings("own1"), s.ServiceWarnings("s1.example.com"); len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
