package status

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
	"github.com/meridian-gtm/meridian/policy/tail"
)

// UnreliableWarnings returns a warning for each unreliable pool to which a control may move clients. Pools beyond
// maxNames are only counted.
func UnreliableWarnings(snap *snapshot.Snapshot, c *policy.Control) (warnings []string) {
	if c.Action == policy.ForceUp || !hasUnreliable(snap) {
		return nil
	}
	target, err := policy.ParseTarget(c.Target)
	if err != nil || target.Kind == "service" { // a service's clients have no other pool to go to
		return nil
	}

	covered := map[string]bool{}
	for pool, e := range snap.State.CoveredEndpoints(target) {
		covered[policy.EndpointID(pool.Name, e.Name)] = true
	}

	rates := map[string]int{}
	for _, svc := range snap.Services.All() {
		for pools := range svc.PoolsBySide {
			maps.Copy(rates, unreliableDestinations(pools, covered))
		}
	}

	for _, pool := range slices.Sorted(maps.Keys(rates))[:min(len(rates), maxNames)] {
		warnings = append(warnings, fmt.Sprintf("clients may move to pool %s, which is unreliable: %d%% of its probes fail (see meridian status)", pool, rates[pool]))
	}
	if more := len(rates) - maxNames; more > 0 {
		warnings = append(warnings, "clients may also move to "+count(more, "more unreliable pool"))
	}
	return warnings
}

// AddUnreliableFacts adds to the facts about a drain that its services now answer with unreliable endpoints. That is an
// obstacle if one of them has nothing better while the drain holds back a reliable endpoint, and otherwise a caveat.
func AddUnreliableFacts(facts *tail.Facts, snap *snapshot.Snapshot, c *policy.Control) {
	target, err := policy.ParseTarget(c.Target)
	if err != nil || target.Kind == "service" || !hasUnreliable(snap) { // a service's drain leaves the servers in use
		return
	}

	covered := map[string]bool{}
	for pool, e := range snap.State.CoveredEndpoints(target) {
		covered[policy.EndpointID(pool.Name, e.Name)] = true
	}

	pools, needed := map[string]bool{}, false
	seen := map[*atomic.Value]bool{} // identically steered services share it
	for _, svc := range snap.Services.All() {
		if seen[svc.Common] {
			continue
		}
		seen[svc.Common] = true

		served := map[string]bool{}
		svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[endpoint] = true })
		for side := range svc.PoolsBySide {
			unreliable, needsCovered := servedUnreliable(side, served, covered)
			maps.Copy(pools, unreliable)
			needed = needed || needsCovered
		}
	}

	text := "clients get unreliable endpoints of " + joinNames(slices.Sorted(maps.Keys(pools)))
	if needed {
		facts.Obstacles = append(facts.Obstacles, text+", and may need these servers again (see meridian status)")
	} else if len(pools) > 0 {
		facts.Caveats = append(facts.Caveats, text+" (see meridian status)")
	}
}

// servedUnreliable returns those of a service's pools whose unreliable endpoints it answers with, provided that it also
// has a covered endpoint. needed reports whether a covered endpoint is reliable, and no served one is.
func servedUnreliable(pools []*steer.Pool, served, covered map[string]bool) (unreliable map[string]bool, needed bool) {
	unreliable = map[string]bool{}
	var affected, holdsReliable, servesReliable bool
	for _, p := range pools {
		for _, m := range p.Members {
			reliable := m.Measured == policy.Up && !failsPartly(m)
			switch {
			case covered[m.ID]:
				affected = true
				holdsReliable = holdsReliable || reliable
			case !served[m.ID]:
			case failsPartly(m):
				unreliable["pool "+p.Name] = true
			case reliable:
				servesReliable = true
			}
		}
	}

	if !affected || len(unreliable) == 0 {
		return nil, false
	}
	return unreliable, holdsReliable && !servesReliable
}

func hasUnreliable(snap *snapshot.Snapshot) bool {
	for _, p := range snap.Pools() {
		if slices.ContainsFunc(p.Members, failsPartly) {
			return true
		}
	}
	return false
}

// unreliableDestinations returns the failure rates of the unreliable ones among pools, which may get the clients of
// the covered endpoints. Those whose monitor has maxFailureRate count only if nothing better is left.
func unreliableDestinations(pools []*steer.Pool, covered map[string]bool) map[string]int {
	used, avoided := map[string]int{}, map[string]int{}
	moves, better := false, false
	for _, p := range pools {
		for _, m := range p.Members {
			switch {
			case covered[m.ID]:
				moves = true
			case m.Status != policy.Up || m.Drained != "":
			case !failsPartly(m):
				better = better || m.Measured == policy.Up
			case m.Failures.Avoided:
				avoided[p.Name] = m.Failures.Rate
			default:
				used[p.Name] = m.Failures.Rate
			}
		}
	}

	if !moves {
		return nil
	}
	if !better {
		maps.Copy(used, avoided)
	}
	return used
}
