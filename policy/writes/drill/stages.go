package drill

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// takesOut reports whether a step has removed targets from the answers.
func takesOut(st *policy.DrillStepRun) bool {
	return len(st.Controls) > 0 && (st.Kind == policy.StepDrain || st.Kind == policy.StepForceDown || st.Kind == policy.StepOutage)
}

// restoredAt returns when a finished run undid step i.
func restoredAt(r *policy.Drill, i int) int64 {
	for _, st := range r.Steps[i+1:] {
		if st.Kind == policy.StepRestore && st.State == policy.StepDone && (st.Restore == policy.RestoreAll || st.Restore == r.Steps[i].Name) {
			return st.EndedAt
		}
	}
	return r.EndedAt
}

// restoredEarly reports whether a finished run undid a step before the windows of its departures had closed.
func restoredEarly(r *policy.Drill, departures []policy.Departure) bool {
	restored := map[string]int64{} // by control
	for i := range r.Steps {
		for _, id := range r.Steps[i].Controls {
			restored["control/"+id] = restoredAt(r, i)
		}
	}

	return slices.ContainsFunc(departures, func(d policy.Departure) bool {
		open := func(n policy.NodeDeparture) bool { return units.Nanos(n.ClosesAt) > restored[d.By] }
		return units.Nanos(d.Secondaries.ClosesAt) > restored[d.By] || slices.ContainsFunc(d.Nodes, open)
	})
}

// EndpointsOutAt returns the IDs of the endpoints in a finished run's plan, except those that it had restored before a time.
func EndpointsOutAt(s *policy.State, r *policy.Drill, at int64) []string {
	var out, back policy.DrillPlan
	for i := range r.Steps {
		switch st := &r.Steps[i]; {
		case !takesOut(st):
		case restoredAt(r, i) < at:
			back.Evacuate = append(back.Evacuate, st.Targets()...)
		default:
			out.Evacuate = append(out.Evacuate, st.Targets()...)
		}
	}

	if len(back.Evacuate) == 0 {
		return Endpoints(s, &r.Plan)
	}
	return Endpoints(s, &out)
}
