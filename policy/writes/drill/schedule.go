package drill

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// maxMissed limits how many missed start times of one schedule are reported. A month of a per-minute schedule would be
// too many.
const maxMissed = 10

// DueTimes returns the plan's scheduled start times in (from, now], in order and including jitter. It returns only the last
// maxMissed.
func DueTimes(plan *policy.DrillPlan, from, now int64) (list []int64) {
	sched := plan.Schedule
	at := time.Unix(0, from).Add(-time.Duration(sched.Jitter))
	for range 100_000 {
		next, ok := sched.Next(at)
		if !ok || next.UnixNano() > now {
			break
		}
		at = next
		if v := sched.AddJitter(plan.Name, next).UnixNano(); v > from && v <= now {
			list = append(list, v)
		}
	}

	if n := len(list); n > maxMissed {
		list = list[n-maxMissed:]
	}
	return list
}

// ScheduledPlans returns the sorted names of the plans that have a schedule.
func ScheduledPlans(s *policy.State) (names []string) {
	for name, o := range s.DrillPlans.Refs {
		if o.Spec.Schedule != nil {
			names = append(names, name)
		}
	}
	return names
}
