package steer

import "github.com/meridian-gtm/meridian/policy"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [PoolInputs].
type Beside = PoolInputs

// Deprecated: Use [WeightedClass].
type Crowd = WeightedClass

// Deprecated: Use [RuleStatus].
type Kept = RuleStatus

// Deprecated: Use [Tree.ApplySafetyRules].
func (t *Tree) Keep(s *policy.State, svc *policy.Service) { t.ApplySafetyRules(s, svc) }

// Deprecated: Use [EndpointCounts].
type Left = EndpointCounts

// Deprecated: Use [FencedCounts].
type Fenced = FencedCounts

// Deprecated: Use [ExcludedFunc].
func Out(s *policy.State, service string) func(*policy.Pool, *policy.Endpoint) bool {
	return ExcludedFunc(s, service)
}

// Deprecated: Use [Pool.UpdatePanic].
func (p *Pool) Settle() { p.UpdatePanic() }

// Deprecated: Use [Pool.ServesInPanic].
func (p *Pool) Spares(m *Member, k policy.AnswerKind) bool { return p.ServesInPanic(m, k) }

// Deprecated: Use [Tree.HasCapacity].
func (t *Tree) Bounded() bool { return t.HasCapacity() }

// Deprecated: Use [Coverage].
type Reach = Coverage

// Deprecated: Use [CoverageOf].
func ReachOf(s *policy.State, pools []string, in func(*policy.Pool, *policy.Endpoint) bool) Reach {
	return CoverageOf(s, pools, in)
}

// Deprecated: Use [UndrainedCoverage].
func UndrainedReach(s *policy.State, svc *policy.Service) Reach { return UndrainedCoverage(s, svc) }

// Deprecated: Use [CountUndrained].
func Undrained(s *policy.State, svc *policy.Service) Left { return CountUndrained(s, svc) }
