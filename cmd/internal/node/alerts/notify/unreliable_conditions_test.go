package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// setFailures returns an edit that gives the only check of pool us a status and a failure verdict.
func setFailures(status policy.Status, state string, ramp int) func(*policy.State) {
	return func(s *policy.State) {
		f := &policy.FailureVerdict{State: state, Pool: true, Rate: 48, Began: 1, Ramp: ramp}
		s.Verdicts.Set("us/a@m", policy.Verdict{Check: "us/a@m", Status: status, Since: s.Clock, Failures: f})
	}
}

func TestFlappingPoolIsOneIncident(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down")
	text := s.step(setFailures(policy.Up, policy.StateUnreliable, 0), "pool/us down")
	if !strings.Contains(text, "pool us is unreliable: 48% of its probes fail; to move its clients, set maxFailureRate on monitor m") {
		t.Errorf("pool us became unreliable: got %q, want its failure rate and the advice to set maxFailureRate", text)
	}

	for _, status := range []policy.Status{policy.Down, policy.Up, policy.Down, policy.Up} {
		if text := s.step(setFailures(status, policy.StateUnreliable, 0)); text != "" {
			t.Errorf("a flap was notified: %s", text)
		}
	}

	if text := s.step(setVerdict("us", policy.Up), "pool/us up"); !strings.Contains(text, "pool us is reliable again") {
		t.Errorf("pool us recovered: got %q, want it to say that the pool is reliable again", text)
	}
}

func TestUnreliableAlertEndsSoonAfterTheRepairAndDeathPages(t *testing.T) {
	s := newScenario(t)
	s.step(func(s *policy.State) {
		m, _ := s.Monitors.Get("m")
		m.Spec.MaxFailureRate = new(units.Percent(20))
		s.Monitors.Set("m", m)
	})

	s.step(setFailures(policy.Up, policy.StateUnreliable, 0), "pool/us down")
	calm := func(s *policy.State) {
		v, _ := s.Verdicts.Get("us/a@m")
		v.Failures = new(*v.Failures)
		v.Failures.Calm = s.Clock
		s.Verdicts.Set(v.Check, v)
	}

	s.step(calm)
	s.step(setFailures(policy.Up, policy.StateUnreliable, 0))
	s.step(calm)
	s.step(func(s *policy.State) { s.Clock += int64(holdFor) }, "pool/us up")
	s.step(setFailures(policy.Up, policy.StateProbation, 100))
	s.step(setFailures(policy.Up, policy.StateUnreliable, 0), "pool/us down")
	s.step(setFailures(policy.Down, policy.StateUnreliable, 0)) // it may be chance
	s.step(func(s *policy.State) { s.Clock += int64(15 * time.Second) }, "pool/us down", "region/us down")
}

func TestUnreliableCheckDoesNotHideAnotherOnesOutage(t *testing.T) {
	setOther := func(status policy.Status) func(*policy.State) {
		return func(s *policy.State) {
			s.Verdicts.Set("us/a@other", policy.Verdict{Check: "us/a@other", Status: status, Since: s.Clock})
		}
	}

	s := newScenario(t)
	s.step(func(s *policy.State) {
		s.Monitors.Set("other", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "other", TCP: &monitor.TCPCheck{Port: 443}}})
		pool, _ := s.Pools.Get("us")
		pool.Spec.Monitor = ""
		pool.Spec.Monitors = &monitor.Set{All: []string{"m", "other"}}
		s.Pools.Set("us", pool)
		setOther(policy.Up)(s)
	})

	s.step(setFailures(policy.Up, policy.StateUnreliable, 0), "pool/us down")
	s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down")
	s.step(setOther(policy.Down), "pool/us down", "region/us down", "service/www.example.com down")
}
