package agent_test

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/agent"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestAgentsGetTheDefaultsOfANewLevel(t *testing.T) {
	s := nodetest.State(2)
	assigner := agent.Assigner{
		State: func() *policy.State { return s },
		Vantage: &vantage.Vantage{
			ID: func() string { return "m1" }, Removed: func() bool { return false }, Reports: new(vantage.ReportTable),
		},
	}

	var have string
	for _, level := range []int{feature.SafeDefaults - 1, feature.SafeDefaults} {
		s = s.Clone()
		s.Feature = level
		a, err := assigner.HandleAssignment(t.Context(), "m2", rpc.AssignmentRequest{Have: have})
		if err != nil || a.Same {
			t.Fatalf("at level %d, got %+v, %v; want a new assignment", level, a, err)
		}
		if got, want := a.Checks[0].Monitor.Confirm > 0, level == feature.SafeDefaults; got != want {
			t.Errorf("at level %d, failures are confirmed: %v, want %v", level, got, want)
		}
		have = a.Digest
	}
}
