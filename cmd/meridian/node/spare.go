package node

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// failureTolerance returns how many more voters and vantages the cluster can lose. present reports whether a voter is available.
func (v *nodeVantage) failureTolerance(present func(id string) bool) *policy.Spare {
	s := v.state()
	voters, up := 0, 0
	for id, m := range s.Members.All {
		if m.Voter {
			voters++
			if present(id) {
				up++
			}
		}
	}
	list := v.cache.get(s)
	return &policy.Spare{Voters: up - health.Quorum(voters), Vantages: health.Spare(list.checks, v.reports.opinions(s, list), list.rule(true))}
}

// addStalledAlarms raises an alarm for each monitor whose quorum the remaining vantages cannot meet.
func (v *nodeVantage) addStalledAlarms(s *policy.State, a *policy.Amiss) {
	list := v.cache.get(s)
	for _, name := range health.Stalled(list.checks, v.reports.opinions(s, list), list.rule(true)) {
		a.Alarm("monitor %s cannot mark endpoints down: the vantages that are left do not meet its quorum; bring the others back, or relax its quorum", name)
	}
}

// freshMembers returns a function that reports whether a member, including this node, has a fresh report.
func (v *nodeVantage) freshMembers() func(id string) bool {
	ages := v.reports.ages()
	return func(id string) bool {
		age, ok := ages[id]
		return ok && age <= health.DefaultFreshFor
	}
}
