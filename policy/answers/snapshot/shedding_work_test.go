package snapshot

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// boundedServices returns manyServices with a capacity and a downWhen rule on every region, at a feature level.
func boundedServices(n, level int) *policy.State {
	s := manyServices(n, func(own ...policy.Branch) policy.Steering { return policy.Steering{Failover: own} })
	s.Feature = level
	for _, name := range []string{"us", "eu", "ap"} {
		o, _ := s.Regions.Get(name)
		o.Spec.Capacity, o.Spec.DownWhen = &policy.Capacity{Limit: 1000}, &policy.DownWhen{Region: 10}
		s.Regions.Set(name, o)
	}
	return s
}

func reportLoad(s *policy.State, target string, load float64) {
	s.Loads.Set(target, feed.Load{Target: target, Value: load})
}

func shedShare(s *policy.State, target string, share float64) {
	limits := []policy.ShedLimit{{Target: "region/eu", Share: share / 2}, {Target: "region/ap", Share: share / 2}}
	s.Sheds.Set(target, policy.Shedding{Target: target, Share: share, Limits: limits})
}

func failOwnPool(s *policy.State, service int) {
	for _, e := range []string{"a", "b"} {
		check := fmt.Sprintf("own%d/%s@m", service, e)
		s.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Down})
	}
}

func toggleOwnCapacity(s *policy.State, service int) {
	o, _ := s.Pools.Get(fmt.Sprint("own", service))
	if o.Spec.Capacity == nil {
		o.Spec.Capacity = &policy.Capacity{Limit: 100}
	} else {
		o.Spec.Capacity = nil
	}
	s.Pools.Set(o.Spec.Name, o)
}

// A change evaluates only the services whose answers it can affect, even if every region has a capacity.
func TestCapacitiesKeepChangesLocal(t *testing.T) {
	const services = 200
	state := boundedServices(services, feature.Latest)
	toggleOwnCapacity(state, 3)
	s := mustCompile(t, nil, state)
	for _, c := range []struct {
		name      string
		change    func(*policy.State)
		evaluated int
	}{
		{"a verdict", func(s *policy.State) { failOwnPool(s, 0) }, 1},
		{"the load of a region", func(s *policy.State) { reportLoad(s, "region/us", 2000) }, 0},
		{"the load of a pool", func(s *policy.State) { reportLoad(s, "pool/own3", 2000) }, 0},
		{"a pool that sheds", func(s *policy.State) { shedShare(s, "pool/own3", 0.2) }, 1},
		{"a region that sheds", func(s *policy.State) { shedShare(s, "region/us", 0.2) }, services},
		{"a region that counts as down", func(s *policy.State) {
			for service := range 30 {
				failOwnPool(s, service)
			}
		}, services - 1},
		{"another verdict there", func(s *policy.State) { failOwnPool(s, 50) }, 1},
	} {
		s.Finish(func() bool { return true })
		state = state.Clone()
		c.change(state)

		next := mustCompile(t, s, state)
		if evaluated := services - next.Reused(s); evaluated != c.evaluated || !next.Updated() {
			t.Errorf("%s: %d services were evaluated, want %d; incremental: %v", c.name, evaluated, c.evaluated, next.Updated())
		}
		s = next
	}

	if _, why, _ := s.Effective("own99", "a"); !strings.Contains(why, "region/us counts as down: 62 of 408 endpoints") {
		t.Errorf("the reason is %q", why)
	}
}

// Below feature.Shedding each pool needs its region's total load, which is added up once.
func TestOldSheddingGrowsWithThePools(t *testing.T) {
	allocations := func(services int) float64 {
		state := boundedServices(services, feature.Shedding-1)
		return testing.AllocsPerRun(1, func() { mustCompile(t, nil, state) })
	}
	if few, many := allocations(100), allocations(1000); many > 15*few {
		t.Errorf("100 services take %v allocations, and 1,000 take %v", few, many)
	}
}

func TestSheddingMatchesFullCompile(t *testing.T) {
	answers := func(s *Snapshot) (text string) {
		for _, svc := range s.Services.All() {
			for _, o := range svc.outcomes[policy.IPv4] {
				for i, set := range o.sets {
					text += fmt.Sprintf("%s %v %.6f\n", svc.ID, svc.Sets[set].Endpoints, o.probs[i])
				}
			}
		}
		return text
	}

	for _, level := range []int{feature.Shedding - 1, feature.Latest} {
		r := rand.New(rand.NewPCG(3, 4))
		state := boundedServices(40, level)
		s, seen := mustCompile(t, nil, state), map[string]bool{}
		for step := range 150 {
			state = state.Clone()
			service := r.IntN(3)
			target := []string{"region/us", "region/eu", fmt.Sprint("pool/own", service)}[r.IntN(3)]
			switch r.IntN(8) {
			case 0, 1:
				reportLoad(state, target, float64(r.IntN(1200)))
			case 2, 3:
				shedShare(state, target, r.Float64()/2)
			case 4:
				state.Sheds.Delete(target)
			case 5, 6:
				toggleOwnCapacity(state, service)
			default:
				failOwnPool(state, 3+service)
			}

			s = mustCompile(t, s, state)
			if r.IntN(2) == 0 { // otherwise the next snapshot inherits unevaluated services
				got, want := answers(s), answers(mustCompile(t, nil, state))
				if got != want {
					t.Fatalf("level %d, step %d: got\n%swant\n%s", level, step, got, want)
				}
				seen[got] = true
			}
		}

		if len(seen) < 5 {
			t.Errorf("level %d: only %d different sets of answers", level, len(seen))
		}
	}
}
