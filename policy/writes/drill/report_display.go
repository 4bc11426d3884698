package drill

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// KindPractice marks the displayed copy of a practice run's report. Stored reports have the kind "drill".
const KindPractice = "practice"

// displayCopy returns a copy of a report for people to read, marked if it was a practice run.
func displayCopy(stored *policy.EvacuationReport) *policy.EvacuationReport {
	v := *stored
	if practiced(&v) {
		v.Kind = KindPractice
		v.Title = "Practice run: " + v.Title
	}
	if v.Real {
		v.Kind = "real failover"
	}

	v.Timeline = slices.Clone(v.Timeline)
	for i, n := range v.Timeline {
		v.Timeline[i].Phase, v.Timeline[i].Text = PhaseText(n.Phase, n.Text, v.Steps), NoteText(n.Text)
	}
	return &v
}

// practiced reports whether v is the report of a practice run.
func practiced(v *policy.EvacuationReport) bool {
	return v.Kind == KindPractice || slices.ContainsFunc(v.Steps, func(st policy.DrillStepRun) bool { return st.State == policy.StepPracticed })
}

// missedRTO reports whether recovery took longer than the plan's target.
func missedRTO(v *policy.EvacuationReport) bool { return v.Met != nil && !*v.Met }
