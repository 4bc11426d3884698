package health

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// NotSentNoRoute is the detail of monitor.CauseNotSent if the vantage has no route for the family of the target.
const NotSentNoRoute = 1

// isUnrouted returns [policy.Verdict.Unrouted] for a check without a verdict, given its last value. If a few vantages have a
// route, but too few for a quorum, the address must pass their probes.
func (b *ballotBox) isUnrouted(check int, was bool) bool {
	if c := &b.checks[check]; !c.Address.IsValid() || c.Host != c.Address.String() { // a hostname's addresses need no proof
		return false
	}

	voters := b.voters(check)
	var unable, unrouted, undecided int
	for _, i := range voters {
		if check >= len(b.reports[i]) {
			continue
		}

		switch o := &b.reports[i][check]; {
		case o.Status == policy.Down:
			return false
		case o.Status == policy.Up:
		case o.Cause != monitor.CauseNotSent:
			undecided++
		case o.Detail == NotSentNoRoute:
			unrouted++
			unable++
		default:
			unable++
		}
	}

	if undecided > 0 || len(voters)-unable >= Quorum(len(voters)) {
		return was
	}
	return unrouted > 0
}
