package drill

import (
	"github.com/meridian-gtm/meridian/policy"
)

// WindowOf returns the query for the TTL window of what a run has taken out so far, and has not restored. index is the
// log index of its last change.
func WindowOf(s *policy.State, r *policy.Drill, index uint64) policy.WindowQuery {
	q := policy.WindowQuery{Index: index}
	q.Endpoints, _ = OutNow(s, r)

	for i := range r.Steps {
		for _, id := range r.Steps[i].Controls {
			if !r.Steps[i].Restored {
				q.By = append(q.By, "control/"+id)
			}
		}
	}
	return q
}

// LastChange returns the log index of the last change to the answers made by the steps before step.
func LastChange(r *policy.Drill, step int) (index uint64) {
	for i := range r.Steps {
		st := &r.Steps[i]
		if st.Group < r.Steps[step].Group && st.State == policy.StepDone && st.Kind != policy.StepWindow && st.Kind != policy.StepUntilBelow {
			index = max(index, st.Index)
		}
	}
	return index
}

// extendToWindowSteps makes a report's TTL window close no sooner than those that its steps waited for. A departure lacks
// what happened to its addresses afterwards.
func extendToWindowSteps(v *policy.EvacuationReport, r *policy.Drill) {
	for i := range r.Steps {
		st := &r.Steps[i]
		if v.At.Closed != 0 && knowsWindow(st) && st.StartedAt < v.At.Closed && st.EndedAt <= v.At.Restored {
			v.At.Closed = max(v.At.Closed, st.Until)
		}
	}
}

// knowsWindow reports whether st has waited for a TTL window, whose end is then st.Until. Below feature.WindowTimeouts,
// a step with a timeout has its deadline there instead.
func knowsWindow(st *policy.DrillStepRun) bool {
	return st.Kind == policy.StepWindow && st.State == policy.StepDone && (st.Timeout == 0 || st.Until != st.StartedAt+int64(st.Timeout))
}

// AwaitedCaches is what a step waits for while its TTL window is open, and nothing holds that up.
const AwaitedCaches = "cached answers to expire"
