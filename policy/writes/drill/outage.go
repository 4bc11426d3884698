package drill

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// checkRoles fails if an outage reaches a database role or an `exclusive` monitor, because another server would
// have to take over.
const checkRoles = "roles"

// detectionSlack is the time that an outage step allows for lost agents to become absent, and for an election.
const detectionSlack = health.AbsentAfter + units.Duration(15*time.Second)

// startOutage starts outage step i. It lasts until the leader finds that the clients have left its targets.
func (rn *runner) startOutage(i int) {
	st := &rn.Run.Steps[i]
	if st.Timeout == 0 {
		_, longest := detectionTime(rn.s, &rn.Run.Plan)
		st.Until = rn.now + int64(2*longest+detectionSlack)
	}

	rn.addControls(i, st.Outage, policy.ForceDown, policy.InForce)
	rn.note("outage-began", "%s: every vantage now treats its probes of %s as timed out", st.Name, strings.Join(st.Outage, ", "))
}

// newOutage returns the outage of a target as it begins.
func newOutage(s *policy.State, target string) *policy.SimulatedOutage {
	if s.Feature < feature.Bypasses {
		return new(policy.SimulatedOutage)
	}
	return &policy.SimulatedOutage{Initial: Endpoints(s, &policy.DrillPlan{Evacuate: []string{target}})}
}

// NoteDetection returns the transition that brings a run's outage steps in line with their controls, after
// health.MarkDetected.
func NoteDetection(s *policy.State, r policy.Drill, now int64) Transition {
	rn := newRunner(s, r, now)
	for i := range rn.Run.Steps {
		st := &rn.Run.Steps[i]
		for id, c := range s.Controls.Refs {
			if c.Outage != nil && len(c.Outage.Detected) > 0 && st.DetectedAt == 0 && slices.Contains(st.Controls, id) {
				st.DetectedAt = now
				rn.note("outage-detected", "%s: the vantages voted %s down after %v",
					st.Name, Abridge(c.Outage.Detected), time.Duration(now-st.StartedAt).Round(100*time.Millisecond))
			}

			if parent, _, _ := strings.Cut(id, "."); slices.Contains(st.Controls, parent) && !slices.Contains(st.Controls, id) {
				st.Controls = append(slices.Clip(st.Controls), id)
				rn.note("domain-down", "%s: all of %s counts as down, by its downWhen", st.Name, c.Target)
			}
		}
	}

	m, _ := rn.result()
	return m
}

// TakenOut returns the sorted IDs of the endpoints in the targets of the active controls of drills.
func TakenOut(s *policy.State) []string {
	var out policy.DrillPlan
	for _, c := range s.Controls.Refs {
		if c.Source == policy.ByDrill && c.Active() {
			out.Evacuate = append(out.Evacuate, c.Target)
		}
	}
	return Endpoints(s, &out)
}

// selectingMonitor describes an endpoint that the plan's outages reach, and whose monitor follows database roles or is
// exclusive. The result is empty if there is none.
func selectingMonitor(s *policy.State, p *policy.DrillPlan) message.Text {
	reached := TakenOut(Evacuated(s, &policy.DrillPlan{Simulate: &policy.DrillSimulation{Outage: p.OutageTargets()}}))
	for v := range allEndpoints(s) {
		if _, ok := slices.BinarySearch(reached, v.id()); !ok {
			continue
		}

		names, _ := v.pool.MonitorsOf(v.e).Names()
		for _, name := range names {
			if o, _ := s.Monitors.Get(name); o.Spec.Exclusive || o.Spec.ObservesRoles() {
				return message.Coded(checkRoles, "cannot simulate an outage of %s: its monitor %s is exclusive or follows database roles, "+
					`and no other server takes over from one that still works; use a plan with "evacuate" instead`, v.id(), name)
			}
		}
	}
	return message.Text{}
}
