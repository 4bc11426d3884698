package health

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A site holds the endpoints that have the same failure domains.
type site struct{ region, az string }

// endpointCount counts the endpoints that have a weight and a monitor.
type endpointCount struct {
	all  int
	down int // those whose failure counts
	idle int // those that are unused or healthy standbys, from feature.IdleFailures
}

// siteCounts holds the count of each site that has such an endpoint.
type siteCounts map[site]endpointCount

// A counter counts the endpoints of a state.
type counter struct {
	state *policy.State
	uses  poolUses

	// The failures in down and assumed are not in the state. They happen now, under these controls.
	down     map[string]bool
	assumed  map[string]policy.Status
	controls policy.ActiveControls
}

// add adds n to sites for each endpoint of a pool, if there is such a pool.
func (c counter) add(sites siteCounts, n int, pool string) {
	o := c.state.Pools.Ref(pool)
	for i := 0; o != nil && i < len(o.Spec.Endpoints); i++ {
		e := &o.Spec.Endpoints[i]
		one := c.count(&o.Spec, e)
		if one.all == 0 {
			continue
		}

		at := site{e.RegionOr(&o.Spec), e.AZ}
		sum := sites[at]
		sites[at] = endpointCount{sum.all + n, sum.down + n*one.down, sum.idle + n*one.idle}
		if sites[at].all == 0 {
			delete(sites, at)
		}
	}
}

// count counts one endpoint.
func (c counter) count(pool *policy.Pool, e *policy.Endpoint) endpointCount {
	h := c.state.HealthOfChecks(pool, e, c.down) // a countedState has no more than that needs
	if e.WeightOr1() == 0 || len(h.Checks) == 0 {
		return endpointCount{}
	}

	stored := h.Status == policy.Down && (len(c.down) == 0 || c.state.HealthOfChecks(pool, e, nil).Status == policy.Down)
	status, isAssumed := c.assumed[policy.EndpointID(pool.Name, e.Name)]
	if isAssumed {
		h.Status, h.Flaky = status, false
	}

	down := h.Status == policy.Down && (!h.Flaky || c.state.Feature >= feature.ServerRates)
	switch {
	case c.state.Feature < feature.IdleFailures:
	case c.uses[pool.Name] == 0, stored && !isAssumed && IsStandby(c.state, pool, e):
		return endpointCount{all: 1, idle: 1}
	case down && stored:
		down = !c.failedWhileDrained(pool, e, &h)
	case down:
		down = c.controls.EffectOn(pool, e).Drained == ""
	}

	if down {
		return endpointCount{all: 1, down: 1}
	}
	return endpointCount{all: 1}
}

// failedWhileDrained reports whether an endpoint would not be down without the checks that failed during a drain.
func (c counter) failedWhileDrained(pool *policy.Pool, e *policy.Endpoint, h *policy.Health) bool {
	_, need := pool.MonitorsOf(e).Names()
	passing := len(h.Checks)
	for _, check := range h.Down {
		if v := c.state.Verdicts.Ref(check); v != nil && v.Status == policy.Down && !v.DownWhileDrained {
			passing--
		}
	}
	return passing >= need
}

// poolUses counts, by pool, the references of services to it.
type poolUses map[string]int

// since returns the uses in s, given that u holds those in an earlier state with the same templates. It also returns the
// pools that have come into use or gone out of it. It does not modify u.
func (u poolUses) since(earlier, s *policy.State) (uses poolUses, toggled []string) {
	changes := poolUses{}
	for _, id := range s.Services.Touched(earlier.Services) {
		changes.add(-1, earlier, id)
		changes.add(1, s, id)
	}
	if len(changes) == 0 {
		return u, nil
	}

	uses = maps.Clone(u)
	for pool, n := range changes {
		uses.addPool(n, pool)
		if (u[pool] == 0) != (uses[pool] == 0) {
			toggled = append(toggled, pool)
		}
	}
	return uses, toggled
}

// add adds n for each pool of a service, if there is such a service.
func (u poolUses) add(n int, s *policy.State, service string) {
	if o := s.Services.Ref(service); o != nil {
		for pool := range s.PoolsOf(&o.Spec) {
			u.addPool(n, pool)
		}
	}
}

func (u poolUses) addPool(n int, pool string) {
	u[pool] += n
	if u[pool] == 0 {
		delete(u, pool)
	}
}

// countedState holds the tables of a state that a counter reads, and their counts.
type countedState struct {
	state *policy.State
	uses  poolUses
	sites siteCounts
}

// lastCounted is the most recent result of countSites. It is only an optimization: the counts of any state can be derived
// from those of any other.
var lastCounted = caches.New[countedState]()

// countSites returns the counts of a state, which the caller must not modify. It visits only the pools that differ from
// the state that was counted last, so that a verdict costs the same however many endpoints there are.
func countSites(s *policy.State) *countedState {
	last := lastCounted.Load()
	if last == nil || !last.leadsTo(s) {
		last = &countedState{policy.NewState(), poolUses{}, siteCounts{}}
	}

	uses, pools := last.uses.since(last.state, s)
	pools = append(pools, s.Pools.Touched(last.state.Pools)...)
	for _, check := range s.Verdicts.Touched(last.state.Verdicts) {
		pools = append(pools, poolOf(check))
	}
	if len(pools) == 0 && s.Services.Sum() == last.state.Services.Sum() {
		return last
	}

	sites := maps.Clone(last.sites)
	was, is := counter{state: last.state, uses: last.uses}, counter{state: s, uses: uses}
	slices.Sort(pools)
	for _, pool := range slices.Compact(pools) {
		was.add(sites, -1, pool)
		is.add(sites, 1, pool)
	}

	kept := &policy.State{ // copied, because s may still be modified
		Pools: s.Pools.Copy(), Verdicts: s.Verdicts.Copy(), Services: s.Services.Copy(), Templates: s.Templates.Copy(), Monitors: s.Monitors.Copy(),
	}
	kept.Feature = s.Feature

	counted := &countedState{kept, uses, sites}
	lastCounted.Store(counted)
	return counted
}

// leadsTo reports whether the counts of s can be derived from these, and that is quicker than counting afresh.
func (c *countedState) leadsTo(s *policy.State) bool {
	return c.state.Feature == s.Feature && c.state.Templates.Sum() == s.Templates.Sum() && c.state.Monitors.Sum() == s.Monitors.Sum() &&
		len(s.Pools.Touched(c.state.Pools)) <= s.Pools.Len()/2
}
