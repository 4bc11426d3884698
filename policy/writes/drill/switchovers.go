package drill

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// EvacuatedPrimaryPools iterates over the pools whose primary the plan takes out of service, if replacing it takes a
// promotion.
func EvacuatedPrimaryPools(s *policy.State, p *policy.DrillPlan) iter.Seq[*policy.Pool] {
	return func(yield func(*policy.Pool) bool) {
		if s.Primaries.Len() == 0 {
			return
		}
		affected := affectedEndpoints(s, p)
		for name, primary := range s.Primaries.All {
			if o, ok := s.Pools.Get(name); ok && affected[policy.EndpointID(name, primary.Endpoint)] && primary.NeedsPromotion(&o.Spec) && !yield(&o.Spec) {
				return
			}
		}
	}
}

// EvacuatedFunc returns a function that reports whether the plan takes an endpoint of the pool out of service.
func EvacuatedFunc(s *policy.State, p *policy.DrillPlan, pool *policy.Pool) func(*policy.Endpoint) bool {
	affected := affectedEndpoints(s, p)
	return func(e *policy.Endpoint) bool { return affected[policy.EndpointID(pool.Name, e.Name)] }
}

// checkPrimaries adds a preflight check for each pool whose primary the plan takes out of service, which states whether
// a replica can take over.
func checkPrimaries(s *policy.State, p *policy.DrillPlan, check func(name, result string, t message.Text)) {
	add := func(result, code, format string, args ...any) {
		check(CheckPrimary, result, message.Coded(code, format, args...))
	}
	for pool := range EvacuatedPrimaryPools(s, p) {
		primary, _ := s.Primaries.Get(pool.Name)
		out := EvacuatedFunc(s, p, pool)
		to, why := s.Successor(pool, out)
		readers := false
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			st := s.ReplicationStatusOf(pool, e)
			readers = readers || (!out(e) && e.Name != to && st != nil && st.Role == monitor.RoleReplica)
		}

		switch {
		case primary.Lost != 0:
			add(policy.CheckFail, "no-primary", "pool %s has no primary now", pool.Name)
		case pool.OnDrain == policy.DrainRefuse:
			add(policy.CheckFail, "drain-refused", "cannot drain the database server: %s is the primary of pool %s, which has onDrain: refuse to forbid that; promote another server first", primary.Endpoint, pool.Name)
		case to == "":
			add(policy.CheckFail, "no-successor", "%s is the primary of pool %s, and no replica can take over: %s", primary.Endpoint, pool.Name, message.Raw(strings.Join(why, ", ")))
		case pool.OnDrain != policy.DrainSwitchover && s.Feature >= feature.RealRuns && mayPromote(p):
			add(policy.CheckOK, "webhook-promotion", "%s is the primary of pool %s until another server, such as %s, is promoted; Meridian cannot tell whether a webhook of this plan does that", primary.Endpoint, pool.Name, to)
		case pool.OnDrain != policy.DrainSwitchover:
			add(policy.CheckWarn, "manual-promotion", "%s is the primary of pool %s until another server, such as %s, is promoted; add a step that promotes it, or set onDrain: switchover", primary.Endpoint, pool.Name, to)
		case !readers:
			add(policy.CheckWarn, "no-readers", "pool %s will have no replica for reads once %s is the primary", pool.Name, to)
		default:
			add(policy.CheckOK, "successor", "%s can take over pool %s from %s", to, pool.Name, primary.Endpoint)
		}
	}
}

// mayPromote reports whether a plan calls a webhook before it waits for the writers to move, or restores its targets.
func mayPromote(p *policy.DrillPlan) bool {
	steps := p.Compile()
	call := slices.IndexFunc(steps, func(st policy.DrillStepRun) bool { return st.Kind == policy.StepWebhook })

	return call >= 0 && !slices.ContainsFunc(steps, func(st policy.DrillStepRun) bool {
		tooLate := st.Kind == policy.StepWindow || st.Kind == policy.StepUntilBelow || st.Kind == policy.StepRestore
		return tooLate && st.Group < steps[call].Group
	})
}

// switchoverTime returns an estimate of how long the plan's switchovers take.
func switchoverTime(s *policy.State, p *policy.DrillPlan) (longest units.Duration) {
	for pool := range EvacuatedPrimaryPools(s, p) {
		if pool.OnDrain == policy.DrainSwitchover {
			longest = max(longest, units.Duration(usualSwitchover))
		}
	}
	return longest
}

// usualSwitchover is roughly how long a switchover of a healthy database cluster takes.
const usualSwitchover = 10 * time.Second

// stuckSwitchover describes a switchover that the plan caused and that failed to complete. The result is empty if there
// is none.
func stuckSwitchover(s *policy.State, p *policy.DrillPlan) message.Text {
	for pool := range EvacuatedPrimaryPools(s, p) {
		if h, ok := s.Handovers.Get(pool.Name); ok && h.Phase == policy.HandoverWaiting && pool.OnDrain == policy.DrainSwitchover {
			return message.Coded("switchover-stuck", "pool %s: %s", pool.Name, message.Raw(h.Problem).WithReason(h.Why))
		}
	}
	return message.Text{}
}

// WithoutPrimary returns the longest time that a pool affected by the run had no primary.
func WithoutPrimary(s *policy.State, r *policy.Drill) (longest units.Duration) {
	affected := affectedEndpoints(s, &r.Plan)
	for name, primary := range s.Primaries.All {
		if primary.Since >= r.StartedAt && r.StartedAt != 0 && (affected[policy.EndpointID(name, primary.Before)] || affected[policy.EndpointID(name, primary.Endpoint)]) {
			longest = max(longest, primary.Gap)
		}
	}
	return longest
}
