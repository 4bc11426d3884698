package health

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// TimeoutConnected is the detail of monitor.CauseTimeout if the target had accepted the connection.
const TimeoutConnected = 1

// erraticFor is how long a target that has ceased to be responsive ranks below those that have not.
const erraticFor = 2 * time.Minute

// reachOf returns how far a vantage's probes get.
func reachOf(o *policy.Opinion) policy.Reach {
	switch {
	case o.Cause == monitor.CauseTimeout && o.Detail == TimeoutConnected:
		return policy.Responsive
	case o.Cause == monitor.CauseContent, o.Cause == monitor.CauseStatus && o.Detail != 0 && o.Detail < 500:
		return policy.Responsive // it may be the monitor that is wrong
	case o.Cause == monitor.CauseTimeout, o.Cause == monitor.CauseRefused, o.Cause == monitor.CauseUnreachable, o.Cause == monitor.CauseDNS:
		return policy.Unreachable
	}
	return policy.Erring
}

// Reach returns how far the probes of a track get. It is Responsive unless the track is down.
func (t Track) Reach() policy.Reach {
	if t.status != policy.Down {
		return policy.Responsive
	}
	return reachOf(&policy.Opinion{Cause: t.cause, Detail: t.detail})
}

// JudgeReach updates the Reach and ReachFellAt of the verdict on checks[at], which is down. A target that alternates
// between timeouts and errors gets no further than Erratic, so that clients do not follow it back and forth.
func JudgeReach(v *policy.Verdict, checks []policy.Check, at int, reports []VantageReport, now int64) {
	next := nextReach(v.Reach, checks, at, reports)
	if next < policy.Erratic && v.Reach >= policy.Erratic {
		v.ReachFellAt = now
	}
	if v.ReachFellAt != 0 && time.Duration(now-v.ReachFellAt) < erraticFor {
		next = min(next, policy.Erratic)
	}
	v.Reach = next
}

// nextReach returns the reach of checks[at], by the vantages that vote it down. It rises when most of them get further
// than prev, and falls only when none gets as far, because an overloaded server fails in several ways at once.
//
// Where a failure means that the server must not get the clients, as under an exclusive monitor, it is always Unreachable.
func nextReach(prev policy.Reach, checks []policy.Check, at int, reports []VantageReport) policy.Reach {
	if m := &checks[at].Monitor; m.Invert || m.Exclusive || m.ObservesRoles() {
		return policy.Unreachable
	}

	seen := make([]policy.Reach, 0, 8)
	for i := range reports {
		r := &reports[i]
		if !r.Abstaining && r.Age <= DefaultFreshFor && at < len(r.Opinions) && r.Opinions[at].Status == policy.Down {
			seen = append(seen, reachOf(&r.Opinions[at]))
		}
	}
	if len(seen) == 0 {
		return prev
	}

	slices.Sort(seen)
	median, best := seen[(len(seen)-1)/2], seen[len(seen)-1]
	return max(median, min(prev, best))
}
