package status

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// ruleStates holds the words for the states of a safety rule that are a problem.
var ruleStates = map[string]string{
	safety.Broken:    "is violated",
	safety.Unhealthy: "is not met, because endpoints are down",
	safety.Acting:    "keeps endpoints in the answers although they are down",
}

// RuleStatuses returns the status of the safety rules of a state, by the health in a snapshot.
func RuleStatuses(s *policy.State, snap *snapshot.Snapshot, now time.Time) []safety.RuleStatus {
	if s.SafetyRules.Len() == 0 {
		return nil
	}

	up := func(pool, endpoint string) bool {
		status, _, ok := snap.Effective(pool, endpoint)
		return ok && status != policy.Down
	}
	return safety.RuleStatuses(s, max(s.Clock, now.UnixNano()), up, snap.AutomationRuleStatus())
}

// ruleProblems returns a line for each safety rule that is not met.
func ruleProblems(snap *snapshot.Snapshot, now time.Time) (list []problem) {
	for _, rule := range RuleStatuses(snap.State, snap, now) {
		state, isProblem := ruleStates[rule.State]
		if !isProblem {
			continue
		}

		list = append(list, problem{rank: rankWarning, StatusProblem: api.StatusProblem{
			Kind: "rule", Tone: toneDegraded, Summary: fmt.Sprintf("Safety rule %s %s", rule.Rule, state), Cause: wording.WithTokenNames(snap.State, rule.Says[0]),
			Next: "Bring endpoints back, or change the rule. To see every finding", Command: "meridian safety", Manual: manualSafety,
		}})
	}
	return list
}
