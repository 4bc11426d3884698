package drill

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// truncatedNote is the problem of a report for which the nodes may have forgotten departures.
const truncatedNote = "more answers changed than the nodes remember, so the report may lack some targets and their TTL windows"

// isForgotten reports whether d may lack some departures of the change at a log index.
func isForgotten(index uint64, d *policy.Departures) bool { return index != 0 && index <= d.Forgotten }

// mayBeTruncated reports whether list may be only the last part of the departures that belong together.
func mayBeTruncated(list []policy.Departure, d *policy.Departures) bool {
	return slices.ContainsFunc(list, func(dep policy.Departure) bool { return isForgotten(dep.Index, d) })
}

// markTruncated clears the times of a failover that its forgotten departures could change.
func markTruncated(v *policy.EvacuationReport) {
	v.At.First = 0
	v.At.Closed = 0
	v.Problem = strings.TrimPrefix(v.Problem+"; "+truncatedNote, "; ")
}

// timeByWindowStep takes the end of a run's TTL window from the window step that follows its last controls. Unlike the
// departures that the nodes remember, that step covers every service.
func timeByWindowStep(v *policy.EvacuationReport, r *policy.Drill) {
	last := 0
	for _, st := range r.Steps {
		if len(st.Controls) > 0 {
			last = max(last, st.Group)
		}
	}

	i := slices.IndexFunc(r.Steps, func(st policy.DrillStepRun) bool {
		return st.Kind == policy.StepWindow && st.State == policy.StepDone && st.Group > last && st.EndedAt <= v.At.Restored
	})
	if i < 0 {
		v.At.Published = 0
		v.At.Closed = 0
		return
	}

	v.At.Closed = max(v.At.Closed, r.Steps[i].EndedAt)
	v.Missing = nil
	markIncomplete(v, r.Steps[i].Nodes)
}

// MinRoutineReports is how many routine reports are kept even if the others fill policy.MaxReports.
const MinRoutineReports = 100

// IsRoutine reports whether v is about one server, or about servers whose pools kept their clients, and nobody had an
// outage. It decides what the state keeps, so a change needs a feature level.
func IsRoutine(v *policy.EvacuationReport) bool {
	if v.Kind != "failover" || v.Result == resultPromoted || hadOutage(v) {
		return false
	}
	return len(v.Targets) == 1 || slices.ContainsFunc(v.Timeline, func(n policy.DrillNote) bool { return n.Phase == phaseAbsorbed })
}

// predatesReports reports whether a decision is so old that its report has made room for newer ones. The nodes may
// remember its departures for longer.
func predatesReports(s *policy.State, decided int64) bool {
	newer := 0
	for _, v := range s.Reports.Refs {
		if v.At.Ended >= decided {
			newer++
		}
	}
	return newer >= policy.MaxReports
}
