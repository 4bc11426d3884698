package drill

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// The results of comparing a report with its recovery target.
const (
	TargetMet          = "met"
	TargetMissed       = "missed"
	TargetNotMeasured  = "not-measured"
	TargetNotCompleted = "not-completed" // the run ended early, without having missed the target
	TargetNone         = "no-target"
)

// Finished reports whether a run has ended and has the report that it is going to get.
func Finished(r *policy.Drill) bool {
	return r.Ended() && (r.Reported || r.Phase == policy.DrillSkipped)
}

// TargetResult compares a report with its recovery target. Only a run that completed, and whose recovery time was
// measured for all clients, can have met it.
func TargetResult(v *policy.EvacuationReport) string {
	switch {
	case v.RTO == 0:
		return TargetNone
	case missedRTO(v):
		return TargetMissed
	case endedEarly(v):
		return TargetNotCompleted
	case v.Met == nil, leftUnsteered(v):
		return TargetNotMeasured
	}

	return TargetMet
}

// leftUnsteered reports whether some clients of a run's services use ordinary address records, and so did not move.
func leftUnsteered(v *policy.EvacuationReport) bool {
	return slices.ContainsFunc(v.Checks, func(c policy.DrillCheck) bool { return c.Name == CheckUnsteered })
}

// RecoveryText rounds a recovery time for reading. It keeps more digits where rounding would put the time on the other
// side of its target, which is 0 if there is none.
func RecoveryText(reached, target units.Duration) string {
	took := time.Duration(reached)
	for _, unit := range []time.Duration{100 * time.Millisecond, time.Millisecond} {
		if rounded := took.Round(unit); rounded > 0 && (rounded > time.Duration(target)) == (reached > target) {
			return rounded.String()
		}
	}
	return took.String()
}

// endedEarly reports whether v is the report of a drill that did not run all of its steps.
func endedEarly(v *policy.EvacuationReport) bool {
	return v.Kind != "failover" && v.Result != policy.DrillDone
}
