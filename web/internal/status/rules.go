package status

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// ruleStates holds the words and the next step for the states of a safety rule that are a problem.
var ruleStates = map[string]struct{ text, next string }{
	safety.Broken:    {"is violated", "Undrain something, or change the rule"},
	safety.Unhealthy: {"is not met, because servers are down", "Bring them back"},
	safety.Acting:    {"keeps servers in the answers although they are down", "Bring them back, or change the rule"},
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
	return safety.RuleStatuses(s, s.ClockAt(now, 0), up, snap.AutomationRuleStatus())
}

// servicesPerSecond is the number of services for which the lines about safety rules may lag by one second. In a large
// outage, evaluating the rules after each verdict would take CPU time from the failover.
const servicesPerSecond = 1000

// A ruleCache holds the lines about safety rules. Each rule takes several passes over all services, and the UI asks every
// few seconds.
type ruleCache struct {
	mu       sync.Mutex
	sums     []uint64        // of the tables that the lines depend on
	down     map[string]bool // the checks that only this node considered down
	at       time.Time
	problems []problem
}

// get is like ruleProblems, but reuses the last result while it holds or is recent. The caller must not modify it.
func (c *ruleCache) get(snap *snapshot.Snapshot, now time.Time) []problem {
	s := snap.State
	sums := []uint64{
		s.SafetyRules.Sum(), s.Controls.Sum(), s.Services.Sum(), s.Templates.Sum(), s.Pools.Sum(), s.Regions.Sum(), s.Providers.Sum(),
		s.Monitors.Sum(), s.Verdicts.Sum(), s.Primaries.Sum(), s.Resolutions.Sum(), uint64(s.Feature),
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	age := now.Sub(c.at)
	recent := age >= 0 && age < time.Duration(s.Services.Len()/servicesPerSecond)*time.Second
	unchanged := slices.Equal(c.sums, sums) && maps.Equal(c.down, snap.LocallyDown())
	if recent || unchanged {
		return c.problems
	}

	c.problems = ruleProblems(snap, now)
	c.sums = sums
	c.down = maps.Clone(snap.LocallyDown())
	c.at = now
	return c.problems
}

// ruleProblems returns a line for each safety rule that is not met.
func ruleProblems(snap *snapshot.Snapshot, now time.Time) (list []problem) {
	for _, rule := range RuleStatuses(snap.State, snap, now) {
		state, isProblem := ruleStates[rule.State]
		if !isProblem {
			continue
		}

		list = append(list, problem{rank: rankWarning,
			Kind: "rule", Tone: toneDegraded, Summary: "Safety rule " + rule.Rule + " " + state.text, Cause: wording.WithTokenNames(snap.State, rule.Says[0]),
			Next: state.next + ". To see every finding", Command: "meridian safety", Manual: manualSafety})
	}
	return list
}
