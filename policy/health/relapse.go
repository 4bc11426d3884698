package health

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const (
	// stableAfter is how long a check must work for its next failure to be no relapse.
	stableAfter = units.Duration(time.Minute)
	// forgetAfter is how long a check must fail for its relapse to be forgotten.
	forgetAfter = units.Duration(5 * time.Minute)
)

// passes reports whether a check is up, or would be without its flap penalty. Either may give it clients.
func passes(v *policy.Verdict) bool {
	return v.Status == policy.Up || v.Waits == policy.WaitsForPenalty
}

// mayBeSpread reports whether a check may get clients while it is down. Holds, exclusive monitors and database roles
// forbid that, and addresses follow their endpoint.
func mayBeSpread(c *policy.Check) bool {
	m := &c.Monitor
	return m.HoldDown == 0 && m.Resume != monitor.ResumeManual && !m.Exclusive && !m.ObservesRoles() && !c.Address.IsValid()
}

// judgeRelapse returns the Relapse of a check whose verdict goes from prev to v. That is v.Relapse itself if it is still
// right.
func judgeRelapse(prev, v *policy.Verdict, c *policy.Check, now int64) *policy.Relapse {
	fails := passes(prev) && !passes(v)
	if (v.Relapse == nil && !fails) || !mayBeSpread(c) {
		return nil
	}

	stable := prev.Status == policy.Up && elapsed(prev.Since, now) >= stableAfter+c.Monitor.DetectionTime(1)
	if !v.Relapse.IsSpread() && (stable || prev.PenaltyAt == 0) {
		return nil
	}

	var r policy.Relapse
	if v.Relapse != nil {
		r = *v.Relapse
	}

	switch {
	case fails:
		r.Lasted = elapsed(max(r.Passed, prev.Since), now)
		r.Failed, r.Passed = now, 0
	case passes(v) && r.Passed == 0:
		r.Passed = now
	case !passes(v) && !r.IsSpread() && elapsed(r.Failed, now) >= forgetAfter:
		return nil
	default:
		return v.Relapse
	}
	return new(r)
}
