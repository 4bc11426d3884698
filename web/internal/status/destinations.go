package status

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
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
