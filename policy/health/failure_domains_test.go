package health

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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

func putService(s *policy.State, service, pool int) {
	s.Services.Set(fmt.Sprint("s", service), policy.Object[policy.Service]{Spec: policy.Service{Steer: policy.Steering{Pool: fmt.Sprint("p", pool)}}})
}

func putPoolVerdict(s *policy.State, pool int, status policy.Status) {
	check := fmt.Sprintf("p%d/e@m", pool)
	s.Verdicts.Set(check, policy.Verdict{Check: check, Status: status})
}

// The result for a state does not depend on which states were counted before it.
func TestDownDomainsInAnyOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	s := domainState(20)
	s.Feature = feature.Latest
	for i := range 20 {
		putService(s, i, i)
	}

	var states []*policy.State
	var want []map[string]string
	kinds := map[int]bool{}
	for range 300 {
		s = s.Clone()
		switch pool := r.IntN(20); r.IntN(30) {
		case 3:
			s.Services.Delete(fmt.Sprint("s", pool))
		case 4, 5, 6:
			putService(s, pool, []int{pool, pool, r.IntN(20)}[r.IntN(3)])
		case 0:
			s.Pools.Delete(fmt.Sprint("p", pool))
		case 1, 2:
			putZonePool(s, pool, []string{"a", "b", ""}[r.IntN(3)])
		default:
			putPoolVerdict(s, pool, []policy.Status{policy.Up, policy.Down, policy.Down, policy.Down}[r.IntN(4)])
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

// Each case has three endpoints in use, of which one has failed, so a second failure makes the region count as down.
func TestDownDomainsIgnoreIdleFailures(t *testing.T) {
	down := func(v policy.Verdict) func(*policy.State) {
		v.Status = policy.Down
		return func(s *policy.State) { s.Verdicts.Set("p1/e@m", v) }
	}
	drain := func(s *policy.State) {
		s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/p1", Action: policy.Drain})
	}
	unuse := func(s *policy.State) { s.Services.Delete("s1") }
	addRival := func(s *policy.State) {
		pool, _ := s.Pools.Get("p1")
		pool.Spec.Endpoints = append(pool.Spec.Endpoints, policy.Endpoint{Name: "active", Region: "eu"})
		s.Pools.Set("p1", pool)
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", Exclusive: true}})
		s.Verdicts.Set("p1/active@m", policy.Verdict{Status: policy.Up})
	}

	for name, c := range map[string]struct {
		steps  []func(*policy.State)
		island bool
		counts bool
	}{
		"failed":                    {steps: []func(*policy.State){down(policy.Verdict{})}, counts: true},
		"failed before its drain":   {steps: []func(*policy.State){down(policy.Verdict{}), drain}, counts: true},
		"failed while drained":      {steps: []func(*policy.State){down(policy.Verdict{DownWhileDrained: true})}},
		"unused":                    {steps: []func(*policy.State){down(policy.Verdict{}), unuse}},
		"healthy standby":           {steps: []func(*policy.State){down(policy.Verdict{Waits: policy.WaitsForRival}), addRival}},
		"failed standby":            {steps: []func(*policy.State){down(policy.Verdict{}), addRival}, counts: true},
		"failed on an island":       {island: true, counts: true},
		"drained, and on an island": {steps: []func(*policy.State){drain}, island: true},
	} {
		for _, level := range []int{feature.IdleFailures - 1, feature.IdleFailures} {
			s := domainState(3)
			s.Feature = level
			s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us", DownWhen: &policy.DownWhen{Region: 60}}})
			for i := range 3 {
				putService(s, i, i)
			}

			putPoolVerdict(s, 0, policy.Down)
			for _, step := range c.steps {
				step(s)
			}

			got := DownDomains(s, map[string]bool{"p1/e@m": c.island})["region/us"] != ""
			if want := c.counts || level < feature.IdleFailures; got != want {
				t.Errorf("%s, at level %d: the region counts as down: %v", name, level, got)
			}
		}
	}
}
