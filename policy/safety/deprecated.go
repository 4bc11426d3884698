package safety

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Options].
type For = Options

// Deprecated: Use [Findings].
type Found = Findings

// Deprecated: Use [Findings.Err].
func (f Found) Refusal(by For) error { return f.Err(by) }

// Deprecated: Use [Evaluate].
func Look(before, after *policy.State, by For) Found { return Evaluate(before, after, by) }

// Deprecated: Use [PacedRules].
func Paced(before, after *policy.State) (rules []string) { return PacedRules(before, after) }

// Deprecated: Use [RuleStatus].
type Standing = RuleStatus

// Deprecated: Use [RuleStatuses].
func Standings(s *policy.State, now int64, up func(pool, endpoint string) bool, acting map[string][]steer.Kept) []Standing {
	return RuleStatuses(s, now, up, acting)
}
