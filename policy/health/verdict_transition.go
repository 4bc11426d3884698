package health

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// advanceVerdict moves a verdict one step towards the majority's status. It works like a circuit breaker: closed (up),
// open (down until the hold-down and penalty are over) and half open (up with part of its clients during the ramp).
//
// majority is Unknown only for a stale signal. An unknown endpoint may be served, so going from down to unknown has the
// same conditions as going up.
func advanceVerdict(v policy.Verdict, m monitor.Monitor, majority policy.Status, now int64) policy.Verdict {
	if v.Waits == policy.WaitsForPenalty {
		v.Waits = "" // set again below if it still applies
	}

	penalty := v.Penalty
	if v.Relapse.IsSpread() { // it has its clients already, and holding any back would overload the others
		penalty, m.Ramp = 0, 0
	}

	switch {
	case v.Status == policy.Unknown && majority == policy.Unknown:
	case v.Status == policy.Unknown:
		if majority == policy.Down {
			v.Penalty, v.PenaltyAt = flapPenalty(v, now), now
			v.Ramp = 100
		}

		v.Status = majority
		v.Since = now
		v.Ramp = cmp.Or(v.Ramp, 100)
	case v.Status == policy.Up && majority == policy.Unknown:
		v.Penalty = RemainingPenalty(v, now)
		v.Status, v.Since = policy.Unknown, now
	case v.Status == policy.Up && majority == policy.Down:
		v.Penalty = flapPenalty(v, now)
		v.Status = policy.Down
		v.Since = now
		v.PenaltyAt = now
		v.Ramp = 100 // a fallback tier may serve it while it is down, and then without a ramp
	case v.Status == policy.Down && majority != policy.Down:
		switch {
		case elapsed(v.Since, now) < max(m.HoldDown, penalty):
			if majority == policy.Up && !Held(v, m, now) {
				v.Waits = policy.WaitsForPenalty
			}
		case m.Resume == monitor.ResumeManual && !v.Resumed:
			v.Waits = policy.WaitsForOperator
		default:
			v.Status = majority
			v.Since = now
			v.Waits = ""
			v.Resumed = false
			v.Ramp = rampPercent(m.Ramp, 0)
		}
	case v.Status == policy.Up:
		v.Ramp = max(v.Ramp, rampPercent(m.Ramp, elapsed(v.Since, now)))
	}

	return v
}

// Held reports whether the monitor's holdDown or manual resume keeps a verdict down, regardless of probe results.
func Held(v policy.Verdict, m monitor.Monitor, now int64) bool {
	return v.Status == policy.Down && (elapsed(v.Since, now) < m.HoldDown || (m.Resume == monitor.ResumeManual && !v.Resumed))
}

// flapPenalty returns the penalty for an endpoint that goes from up to down now. The first failure of a stable endpoint
// has none. A failure within a minute of recovery gets firstPenalty, and one while a penalty remains doubles it.
func flapPenalty(v policy.Verdict, now int64) units.Duration {
	if p := RemainingPenalty(v, now); p > 0 {
		return min(2*p, maxPenalty)
	}
	recovered := v.PenaltyAt != 0 // it has been down before, so Since is a recovery
	if recovered && elapsed(v.Since, now) < penaltyHalfLife {
		return firstPenalty
	}
	return 0
}

// RemainingPenalty returns what remains of a verdict's flap penalty. Each minute that the verdict is not down halves it, and
// a remainder below the first penalty becomes 0. It does not decay while the verdict is down.
func RemainingPenalty(v policy.Verdict, now int64) units.Duration {
	p := v.Penalty
	if v.Status != policy.Down {
		for e := elapsed(v.Since, now); e >= penaltyHalfLife && p > 0; e -= penaltyHalfLife {
			p /= 2
			if p < firstPenalty {
				p = 0
			}
		}
	}
	return p
}

// rampPercent returns the percentage of its clients that an endpoint has at the time since after its recovery. It starts
// at 10, rises in steps of 10, and reaches 100 after the duration over.
func rampPercent(over, since units.Duration) int {
	if over <= 0 || since >= over {
		return 100
	}
	return 10 + 10*int(9*since/over) // nine steps, so that the last one ends the ramp
}

// elapsed returns the time between two readings of the state clock. It is never negative.
func elapsed(from, to int64) units.Duration { return units.Duration(max(0, to-from)) }
