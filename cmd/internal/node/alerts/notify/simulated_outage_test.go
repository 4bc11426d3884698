package notify

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSimulatedOutagePagesOnlyForRealFailure(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("us", policy.Up))
	s.step(setVerdict("eu", policy.Up))

	s.step(func(state *policy.State) {
		outage := &policy.SimulatedOutage{Detected: []string{"endpoint/us/a"}}
		state.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.ForceDown, Source: policy.ByDrill, Outage: outage})
	})
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
}
