package window

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// Nodes must agree on the decision behind a departure, or the drill's report calls the removal unconfirmed.
func TestOutageCauseDoesNotDependOnSkippedStates(t *testing.T) {
	outage := policy.Control{ID: "c1", Target: epA, Action: policy.ForceDown, Source: policy.ByDrill, Drill: "d1", Outage: &policy.SimulatedOutage{}}
	begun := allUp().Clone()
	begun.Controls.Set(outage.ID, outage)

	detected := begun.Clone()
	detected.Clock += 10
	outage.Outage, outage.Moved = &policy.SimulatedOutage{Detected: []string{epA}}, 20
	detected.Controls.Set(outage.ID, outage)
	detected.Drills.Set("d1", policy.Drill{ID: "d1", Steps: []policy.DrillStepRun{{Controls: []string{"c1"}, DetectedAt: detected.Clock}}})

	later := detected.Clone()
	later.Clock += 10

	withDomain := later.Clone()
	domain := outage
	domain.ID, domain.Outage, domain.CreatedAt = "c1.region.us", nil, later.Clock
	withDomain.Controls.Set(domain.ID, domain)

	for name, s := range map[string]*policy.State{"the detection": detected, "a later state": later, "a domain that is down": withDomain} {
		t.Run(name, func(t *testing.T) {
			w := newTrackerFixture(t)
			w.publish(begun)

			gone := w.publish(s)
			if !slices.ContainsFunc(gone, func(d Departure) bool { return d.by == "control/c1" && d.decided == detected.Clock }) {
				t.Errorf("got the departures %+v, want one by control/c1 at %d", gone, detected.Clock)
			}
		})
	}
}
