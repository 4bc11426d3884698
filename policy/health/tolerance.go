package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// FailureTolerance returns how many more vantages can be lost before some check has too few votes for a verdict. A negative result
// is the number that must return first. Every vantage that reports and does not abstain counts as a voter, although it
// may not have probed a new check yet.
func FailureTolerance(checks []policy.Check, reports []VantageReport, rule Rule) int {
	box := newBallotBox(rule, checks, reports)
	margin := func(voters []int32) int {
		votes := 0
		for _, i := range voters {
			if !box.missing(i) {
				votes++
			}
		}
		return votes - Quorum(len(voters))
	}

	least, probed := len(rule.Assigned), false
	var last []int32
	for i := range checks {
		e := box.electorate(i)
		if checks[i].Monitor.Signal != nil || (probed && slices.Equal(e.voters, last)) {
			continue
		}

		least = min(least, max(margin(e.voters), margin(box.withNodes(*e).voters)))
		probed = true
		last = e.voters
	}

	if !probed {
		return margin(box.voters(len(checks)))
	}
	return least
}
