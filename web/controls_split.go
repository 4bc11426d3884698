package web

import (
	"context"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// admitDrains makes the checks of a change's drains that [change.Apply] cannot make, and returns the body to propose.
func (s *server) admitDrains(ctx context.Context, ch change.Change) (change.Body, error) {
	state := s.cfg.Node.State()
	if state.Requests.Has(ch.Request) { // a retry gets the outcome of the first attempt
		return withoutUnknownForce(state, ch.Body), nil
	}

	err := s.checkSplit(ctx, state, ch.Body)
	if err == nil && state.Feature < feature.ForcedDrains {
		err = s.checkLegacyDestinations(state, ch)
	}
	return withoutUnknownForce(state, ch.Body), err
}

// checkSplit refuses an unforced drain that sends clients out of a region that is split from another. The servers across the
// cut pass their probes, so the state does not show that those clients cannot reach them.
func (s *server) checkSplit(ctx context.Context, state *policy.State, b change.Body) error {
	left := regionsLeft(state, change.UnforcedDrains(b))
	if len(left) == 0 || s.cfg.Splits == nil { // the drain of dead servers must not wait for other nodes
		return nil
	}

	for _, split := range s.cfg.Splits(ctx) {
		if at := slices.IndexFunc(split.Regions, func(region string) bool { return left[region] }); at >= 0 {
			return apierr.Errorf(apierr.Unsafe, "the link between regions %s and %s is cut, so a drain in %s may send its clients to servers that they cannot reach; "+
				`repair the link (meridian status), or use force (--force, or "force": true)`, split.Regions[0], split.Regions[1], split.Regions[at]).WithCode(message.NeedsForce)
		}
	}
	return nil
}

// regionsLeft returns the regions in which a drain of some targets takes the last working servers of a pool.
func regionsLeft(state *policy.State, targets []string) map[string]bool {
	if len(targets) == 0 {
		return nil
	}

	controls := state.ActiveControls("")
	works := func(pool *policy.Pool, e *policy.Endpoint) bool {
		return len(controls.Removing(pool, e)) == 0 && state.Health(pool, e, nil).Status != policy.Down
	}

	type place struct{ pool, region string }
	places, taken := map[place]bool{}, map[string]bool{}
	for _, target := range targets {
		t, err := policy.ParseTarget(target)
		if err != nil { // Apply reports it
			continue
		}

		for pool, e := range state.CoveredEndpoints(t) {
			if works(pool, e) {
				places[place{pool.Name, e.RegionOr(pool)}] = true
				taken[policy.EndpointID(pool.Name, e.Name)] = true
			}
		}
	}

	left := map[string]bool{}
	for at := range places {
		pool := &state.Pools.Ref(at.pool).Spec
		stays := func(e policy.Endpoint) bool {
			return e.RegionOr(pool) == at.region && !taken[policy.EndpointID(pool.Name, e.Name)] && works(pool, &e)
		}
		if at.region != "" && !slices.ContainsFunc(pool.Endpoints, stays) {
			left[at.region] = true
		}
	}
	return left
}
