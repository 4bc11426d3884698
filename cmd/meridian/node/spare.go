package node

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// spare returns how many more voters and vantages the cluster can lose. present reports whether a voter is available.
func (n *nodeVantage) spare(there func(id string) bool) *policy.Spare {
	s := n.state()
	voters, up := 0, 0
	for id, m := range s.Members.All {
		if m.Voter {
			voters++
			if there(id) {
				up++
			}
		}
	}
	list := n.cache.of(s)
	return &policy.Spare{Voters: up - health.Quorum(voters), Vantages: health.Spare(list.checks, n.hearing.all(s, list), list.rule(true))}
}

// stalled raises an alarm for each monitor whose quorum the remaining vantages cannot meet.
func (n *nodeVantage) stalled(s *policy.State, a *policy.Amiss) {
	list := n.cache.of(s)
	for _, name := range health.Stalled(list.checks, n.hearing.all(s, list), list.rule(true)) {
		a.Alarm("monitor %s cannot mark endpoints down: the vantages that are left do not meet its quorum; bring the others back, or relax its quorum", name)
	}
}

// heard returns a function that reports whether a member, including this node, has a fresh report.
func (n *nodeVantage) heard() func(id string) bool {
	ages := n.hearing.ages()
	return func(id string) bool {
		age, ok := ages[id]
		return ok && age <= health.DefaultFreshFor
	}
}
