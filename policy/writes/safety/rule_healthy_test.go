package safety

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestUnreliableIsNotHealthy(t *testing.T) {
	for level, counts := range map[int]bool{feature.Findings - 1: true, feature.Findings: false} {
		s := withRule(monitoredState(), policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: 2, Healthy: true}})
		s.Feature = level
		failures := &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50}
		s.Verdicts.Set("eu/a@m", policy.Verdict{Check: "eu/a@m", Status: policy.Up, Ramp: 100, Failures: failures})

		if err := Check(s, drain(s, "region/us"), Options{}); (err == nil) != counts {
			t.Errorf("level %d: the drain of a reliable region returned %v", level, err)
		}
		if err := Check(s, drain(s, "region/eu"), Options{}); err != nil {
			t.Errorf("level %d: the unreliable region cannot be drained: %v", level, err)
		}
		if problem := s.Violation("down:region/eu", 0); problem.Empty() != counts {
			t.Errorf("level %d: the condition gives %q", level, problem.OneLine())
		}
	}
}
