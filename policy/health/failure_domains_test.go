package health

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// domainState returns a state with pools of one endpoint in the zones a and b of the region us.
func domainState(pools int) *policy.State {
	s := policy.NewState()
	s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us", AZs: []string{"a", "b"}, DownWhen: &policy.DownWhen{AZ: 60, Region: 70}}})
	for i := range pools {
		putZonePool(s, i, []string{"a", "b"}[i%2])
	}
	return s
}

func putZonePool(s *policy.State, i int, az string) {
	name := fmt.Sprint("p", i)
	s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Region: "us", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "e", AZ: az}}}})
}

func putPoolVerdict(s *policy.State, pool int, status policy.Status) {
	check := fmt.Sprintf("p%d/e@m", pool)
	s.Verdicts.Set(check, policy.Verdict{Check: check, Status: status})
}

// The result for a state does not depend on which states were counted before it.
func TestDownDomainsInAnyOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	s := domainState(20)
	var states []*policy.State
	var want []map[string]string
	kinds := map[int]bool{}
	for range 300 {
		s = s.Clone()
		switch pool := r.IntN(20); r.IntN(10) {
		case 0:
			s.Pools.Delete(fmt.Sprint("p", pool))
		case 1, 2:
			putZonePool(s, pool, []string{"a", "b", ""}[r.IntN(3)])
		default:
			putPoolVerdict(s, pool, []policy.Status{policy.Up, policy.Down, policy.Down}[r.IntN(3)])
		}

		lastCounted.Store(nil)
		states, want = append(states, s), append(want, DownDomains(s, nil))
		kinds[len(want[len(want)-1])] = true
	}
	if len(kinds) < 3 {
		t.Fatalf("the states are too alike: %v", kinds)
	}

	for step := range 2 * len(states) {
		i := step
		if i >= len(states) {
			i = r.IntN(len(states))
		}

		DownDomainsAssuming(states[i], map[string]bool{"p1/e@m": true}, map[string]policy.Status{"endpoint/p2/e": policy.Down})
		if got := DownDomains(states[i], nil); !maps.Equal(got, want[i]) {
			t.Fatalf("state %d: %v, want %v", i, got, want[i])
		}
	}
}

func TestDownDomainsWorkIsThatOfTheChange(t *testing.T) {
	allocations := func(pools int) float64 {
		s := domainState(pools)
		DownDomains(s, nil)
		next := 0
		return testing.AllocsPerRun(20, func() {
			next++
			putPoolVerdict(s, next, policy.Down)
			DownDomains(s, nil)
		})
	}

	if few, many := allocations(100), allocations(2000); many > 2*few {
		t.Errorf("a verdict takes %v allocations among 100 pools, and %v among 2,000", few, many)
	}
}
