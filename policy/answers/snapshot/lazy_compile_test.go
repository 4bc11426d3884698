package snapshot

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// TestLazyMatchesFullCompile checks that lazily evaluated services equal those of a full compilation, regardless of the
// changes and queries in between.
func TestLazyMatchesFullCompile(t *testing.T) {
	seeds := uint64(6)
	if testing.Short() {
		seeds = 1
	}

	local := Local{Geo: embedded(t)}
	for seed := range seeds {
		r := rand.New(rand.NewPCG(seed, 1))
		state := manyServices(600, nearestOf) // more than two chunks
		state.Index = 10

		s, err := Compile(nil, state, local)
		if err != nil {
			t.Fatal(err)
		}

		history := "" // the changes so far, for failure messages
		for step := range 40 {
			state = state.Clone()
			state.Index++
			for range 1 + r.IntN(2) {
				history += changeSomething(r, state) + "; "
			}

			if s, err = Compile(s, state, local); err != nil {
				t.Fatal(err)
			}

			for range r.IntN(200) {
				s.Decide(Query{Service: int32(r.IntN(s.Services.Len())), Client: netip.AddrFrom4([4]byte{8, 8, 8, 8}), Bits: 32})
			}

			if r.IntN(8) == 0 {
				s.Finish(func() bool { return r.IntN(20) > 0 })
			}
			if step%8 != 7 {
				continue
			}

			whole, err := Compile(nil, state, local)
			if err != nil {
				t.Fatal(err)
			}

			for i, svc := range whole.Services.All() {
				later := s.Services.At(int32(i))
				if later.ID != svc.ID || later.TTL != svc.TTL || !maps.Equal(later.servedTTLs(), svc.servedTTLs()) {
					t.Fatalf("seed %d, step %d: %s hands out %v, and is to hand out %v, after %s", seed, step, svc.ID, later.servedTTLs(), svc.servedTTLs(), history)
				}

				for _, client := range []string{"8.8.8.8", "91.0.0.1", "116.14.0.1"} {
					q := Query{Service: int32(i), Client: netip.MustParseAddr(client), Bits: 32, Rand: r.Uint64()}
					a, b := s.Decide(q), whole.Decide(q)
					if a.TTL != b.TTL || a.Scope != b.Scope || (a.Set < 0) != (b.Set < 0) || (a.Set >= 0 && fmt.Sprint(later.Sets[a.Set]) != fmt.Sprint(svc.Sets[b.Set])) {
						t.Fatalf("seed %d, step %d: %s answers %s %+v %+v, and is to answer %+v %+v, after %s", seed, step, svc.ID, client, a, later.Sets, b, svc.Sets, history)
					}
				}
			}
		}
	}
}

// changeSomething makes a random change that allows incremental compilation, and returns a description of it.
func changeSomething(r *rand.Rand, s *policy.State) string {
	own := fmt.Sprintf("own%d", r.IntN(600))
	shared := fmt.Sprintf("shared%d-%s", r.IntN(9), []string{"us", "eu", "ap"}[r.IntN(3)])
	pool := []string{own, shared}[r.IntN(2)]
	service := fmt.Sprintf("s%d.example.com", r.IntN(600))
	switch r.IntN(7) {
	case 0, 1:
		target := []string{"region/us", "region/eu", "pool/" + pool, "endpoint/" + pool + "/a", "service/" + service}[r.IntN(5)]
		id := fmt.Sprintf("c%d", s.Index)
		s.Controls.Set(id, policy.Control{ID: id, Target: target, Action: []policy.Action{policy.Drain, policy.ForceDown, policy.ForceUp}[r.IntN(3)], CreatedAt: int64(s.Index)})
		return id + " on " + target
	case 2:
		for id := range s.Controls.All {
			s.Controls.Delete(id)
			return "lift " + id
		}
		return "nothing"
	case 3, 4:
		v, _ := s.Verdicts.Get(pool + "/a@m")
		v.Status = policy.Up + policy.Down - v.Status
		s.Verdicts.Set(v.Check, v)
		return fmt.Sprint(v.Check, " is ", v.Status)
	case 5:
		o, _ := s.Pools.Get(pool)
		o.Rev = s.Index
		o.Spec.Endpoints = append([]policy.Endpoint(nil), o.Spec.Endpoints...)
		o.Spec.Endpoints[0].Address = netip.AddrFrom4([4]byte{192, 0, 2, byte(r.Uint32())})
		o.Spec.Region = []string{"us", "eu", "ap"}[r.IntN(3)]
		s.Pools.Set(pool, o)
		return "another " + pool
	}

	o, _ := s.Services.Get(service)
	o.Rev = s.Index
	o.Spec.TTL = &policy.TTL{Min: 20, Max: 20}
	if r.IntN(2) == 0 {
		o.Spec.Steer = nearestOf(policy.Branch{Pool: own}, policy.Branch{Pool: shared})
	}

	s.Services.Set(service, o)
	return "another " + service
}
