package health

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// signalGracePeriod is how long a new leader waits for signals that went stale before it could accept any.
const signalGracePeriod = 30 * time.Second

// judgeSignal is like Judge for a check that follows a signal in the state. It needs no vantages, and works even if the
// judging node's reference targets are unreachable.
func judgeSignal(s *policy.State, prev policy.Verdict, check *policy.Check, rule Rule, now int64) (v policy.Verdict, differs bool) {
	r := s.ReadSignal(&check.Monitor, now)
	status := r.Says
	if r.Keep || (r.Given && !r.Fresh && r.Signal.At < rule.Began && now < rule.Began+int64(signalGracePeriod)) {
		status = prev.Status
	}

	v = advanceVerdict(withoutHistory(prev), check.Monitor, status, now)
	v.Check, v.Revision = check.ID, check.Revision
	v.Rivals = nil
	if v.Waits == policy.WaitsForRival { // left over from when the monitor was exclusive
		v.Waits = ""
	}
	v.Failures = nil // left over from when it sent probes
	if !verdictChanged(prev, v) {
		return prev, false
	}

	v.Ballots = []policy.Ballot{{Vantage: r.Vantage(), Status: status, Error: TruncateError(r.Text())}}
	return v, true
}
