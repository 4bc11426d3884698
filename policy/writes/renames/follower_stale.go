package renames

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// staleTargets returns the set of targets whose names no longer stand for the control's servers. It may hold others than
// the control's own.
func (f *follower) staleTargets() map[string]bool {
	stale := map[string]bool{}
	for _, a := range f.related {
		for _, old := range a.Replaces {
			// The endpoint's server has another ID now, and was not merely copied.
			if !old.staysIn(f.after) {
				stale[old.ID()] = true
			}
		}
	}

	// The order matters, because each target is judged with what is known of the earlier ones.
	for _, target := range f.had {
		stale[target] = f.isStale(target, stale)
	}
	return stale
}

// isStale reports whether one of the control's targets is stale. known holds those that have been found so far, and is
// not modified.
func (f *follower) isStale(target string, known map[string]bool) bool {
	// Endpoints that were serving outside the control have taken the name, and must not lose their clients.
	if f.isTaken(target) {
		return true
	}

	// An endpoint is stale only if its server has another ID. If it just gets a new address, it stays under the control.
	if policy.TargetKind(target) == policy.TargetEndpoint {
		return known[target]
	}

	// None of the control's servers has gone to another name, so the searches below would find nothing.
	if len(f.related) == 0 {
		return false
	}

	// The name still has one of its servers, or it has none at all. Those that are missing have merely left it.
	if !f.hasOnlyOtherServers(target) {
		return false
	}

	// The name has other servers now. It is stale if it was renamed and then used again, but not if its servers were just
	// spread elsewhere. A trial shows which: give it up, and see what the control would get instead.
	trial := maps.Clone(known)
	trial[target] = true
	return f.plan(trial).renames(target)
}

// isTaken reports whether the change gives the name of one of the control's targets to endpoints that were serving outside
// the control, and leaves it none of its own servers.
func (f *follower) isTaken(target string) bool {
	takesName := func(old Placed) bool { return f.takesName(old, target) }
	return slices.ContainsFunc(f.movedInto()[target], takesName) && f.hasOnlyOtherServers(target)
}

// takesName reports whether an endpoint whose server the change brings under a target takes that name for itself. If not,
// it joins the target, and comes under its controls. old is the endpoint as it was before the change.
func (f *follower) takesName(old Placed, target string) bool {
	// It was under the control already.
	if coveredBy(old, f.had) != "" {
		return false
	}

	// It did not serve, so it has no clients to lose.
	if !f.wasServing(old) {
		return false
	}

	// It has escaped the control earlier, and now returns.
	hasEscaped := func(host string) bool { return slices.Contains(f.control.Escaped, host) }
	if slices.ContainsFunc(old.hosts(), hasEscaped) {
		return false
	}

	// An endpoint's ID is not a place that a server can join.
	kind := policy.TargetKind(target)
	if kind == policy.TargetEndpoint {
		return true
	}

	// The pool had servers, and the control was meant for those. An empty pool is drained for whatever moves into it.
	if kind == policy.TargetPool && hasEndpoints(f.before, target) {
		return true
	}

	// Its own pool, availability zone, region or provider has disappeared, so that was renamed to the target.
	hasDisappeared := func(own string) bool { return policy.TargetKind(own) == kind && !f.exists(own) }
	if slices.ContainsFunc(old.targets(), hasDisappeared) {
		return true
	}

	// It has merely moved into the target.
	return false
}

// hasOnlyOtherServers reports whether the name of an endpoint, a pool or a place has servers after the change, but none
// that it had before.
func (f *follower) hasOnlyOtherServers(target string) bool {
	// A label, an address or a service means whatever it selects at the time.
	namedKinds := []string{policy.TargetEndpoint, policy.TargetPool, policy.TargetAZ, policy.TargetRegion, policy.TargetProvider}
	if !slices.Contains(namedKinds, policy.TargetKind(target)) {
		return false
	}

	hasServers := false
	for now := range endpointsUnder(f.after, target) {
		// The change leaves this endpoint alone.
		a := f.arrival(now)
		if a == nil {
			return false
		}

		// The change edits or renames it within the target.
		if a.wasUnder(target) {
			return false
		}

		hasServers = true
	}
	return hasServers
}
