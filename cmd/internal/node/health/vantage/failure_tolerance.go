package vantage

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// FailureTolerance returns how many more voters and vantages the cluster can lose. present reports whether a voter is
// available.
func (v *Vantage) FailureTolerance(present func(id string) bool) *policy.FailureTolerance {
	s := v.State()
	voters, up := 0, 0
	for id, m := range s.Members.All {
		if m.Voter {
			voters++
			if present(id) {
				up++
			}
		}
	}

	list := v.servedChecks(s)
	return &policy.FailureTolerance{Voters: up - health.Quorum(voters), Vantages: health.FailureTolerance(list.Checks, v.Reports.Opinions(s, list), list.Rule(true))}
}

// AddStalledAlarms raises an alarm for each monitor whose quorum the remaining vantages cannot meet.
func (v *Vantage) AddStalledAlarms(s *policy.State, a *policy.Alarms) {
	list := v.servedChecks(s)
	for _, name := range health.StalledMonitors(list.Checks, v.Reports.Opinions(s, list), list.Rule(true)) {
		alarm.QuorumUnreachable.Raise(a, `monitor %s cannot mark endpoints down: its "quorum" setting requires more nodes or agents to agree on a failure than are still probing; bring the others back, or relax that setting`, name)
	}
}

// FreshMembers returns a function that reports whether a member, including this node, has a fresh report.
func (v *Vantage) FreshMembers() func(id string) bool {
	ages := v.Reports.Ages()
	return func(id string) bool {
		age, ok := ages[id]
		return ok && age <= health.DefaultFreshFor
	}
}
