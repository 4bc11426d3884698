package web

import (
	"context"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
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

	err := checkSplit(state, ch.Body, s.splits(ctx))
	if err == nil && state.Feature < feature.ForcedDrains {
		err = s.checkLegacyDestinations(state, ch)
	}
	return withoutUnknownForce(state, ch.Body), err
}

// splits returns a function that finds the regions that have lost each other, when it is first called.
func (s *server) splits(ctx context.Context) func() []policy.Alarm {
	return sync.OnceValue(func() []policy.Alarm {
		if s.cfg.Splits == nil {
			return nil
		}
		return s.cfg.Splits(ctx)
	})
}

// checkSplit refuses an unforced drain that sends clients out of a region that is split from another. The servers across the
// cut pass their probes, so the state does not show that those clients cannot reach them.
func checkSplit(state *policy.State, b change.Body, splits func() []policy.Alarm) error {
	taken, emptied := takenServers(state, change.UnforcedDrains(b))
	if len(emptied) == 0 { // the drain of dead servers must not wait for other nodes
		return nil
	}

	for _, split := range splits() {
		for _, region := range split.Regions {
			if leavesRegion(state, region, emptied[region], taken) {
				return apierr.Errorf(apierr.Unsafe, "the link between regions %s and %s is cut, so a drain in %s may send its clients to servers that they cannot reach; "+
					`repair the link (meridian status), or use force (--force, or "force": true)`, split.Regions[0], split.Regions[1], region).WithCode(message.NeedsForce)
			}
		}
	}
	return nil
}

// takenServers returns the IDs of the working servers that a drain of some targets takes out and, by region, the pools
// that it leaves without one there.
func takenServers(state *policy.State, targets []string) (taken map[string]bool, emptied map[string][]string) {
	if len(targets) == 0 {
		return nil, nil
	}

	controls := state.ActiveControls("")
	works := func(pool *policy.Pool, e *policy.Endpoint) bool {
		return len(controls.Removing(pool, e)) == 0 && state.Health(pool, e, nil).Status != policy.Down
	}

	type place struct{ pool, region string }
	places := map[place]bool{}
	taken, emptied = map[string]bool{}, map[string][]string{}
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

	for at := range places {
		pool := &state.Pools.Ref(at.pool).Spec
		stays := func(e policy.Endpoint) bool {
			return e.RegionOr(pool) == at.region && !taken[policy.EndpointID(pool.Name, e.Name)] && works(pool, &e)
		}
		if at.region != "" && !slices.ContainsFunc(pool.Endpoints, stays) {
			emptied[at.region] = append(emptied[at.region], at.pool)
		}
	}
	return taken, emptied
}

// leavesRegion reports whether a service of some pools loses a region without the taken servers: it has no working server
// left there, or the clients of those servers get none.
func leavesRegion(state *policy.State, region string, pools []string, taken map[string]bool) bool {
	if len(pools) == 0 {
		return false
	}

	goes := func(p *steer.Pool, i int) bool { return p.Members[i].Region == region && taken[p.Members[i].ID] }
	stays := func(p *steer.Pool, i int) bool {
		return p.Members[i].Region == region && !goes(p, i) && !whatif.Drained(p, i) && whatif.Works(p, i)
	}

	before := whatif.NewModel(state, nil)
	after := whatif.NewModel(state, func(p *steer.Pool, i int) steer.Member {
		m := p.Members[i]
		if taken[m.ID] {
			m.Remarks = &steer.Remarks{Role: m.Role, Drained: "assumed"}
		}
		return m
	})

	judged, byPool := map[whatif.Key]bool{}, state.ServicesByPool()
	for _, pool := range pools {
		for _, id := range byPool[pool] {
			svc := &state.Services.Ref(id).Spec
			if judged[before.Key(svc)] {
				continue
			}

			judged[before.Key(svc)] = true
			if losesServers(before.Sides(svc), after.Sides(svc), goes, stays) {
				return true
			}
		}
	}
	return false
}

// losesServers reports whether a service has no server that stays, or gives none to the clients of a server that goes.
func losesServers(before, after []whatif.Side, goes, stays whatif.Match) bool {
	var has bool
	for i, side := range before {
		for was := range side.Answers {
			if is := after[i].Answer(was.Clients, was.Kind); was.Has(goes) && !is.Has(stays) {
				return true
			}
		}

		for _, p := range side.Tree.Pools {
			for m := range p.Members {
				has = has || stays(p, m)
			}
		}
	}
	return !has
}
