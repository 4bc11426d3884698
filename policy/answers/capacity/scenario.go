package capacity

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A World is a state in which steering trees can be evaluated. It is safe for concurrent use.
type World struct {
	state       *policy.State
	inputs      steer.PoolInputs
	ownControls map[string]bool // the services that a control targets directly
	resolve     func(key poolKey) *steer.Pool
	pools       *poolCache
	actual      *World                   // the same without assumptions; nil if it has none
	assumed     map[string]policy.Status // by endpoint ID
	unnoticed   map[string]policy.Status // the endpoints that are assumed to be down, and have no monitor to find that
	trees       map[string]*steer.Tree   // by service: those that Committed has built already
}

// poolCache holds the pools that a world has resolved.
type poolCache struct {
	mu    sync.RWMutex
	byKey map[poolKey]*steer.Pool
}

func newPoolCache(s *policy.State) *poolCache {
	return &poolCache{byKey: make(map[poolKey]*steer.Pool, s.Pools.Len())}
}

// poolKey identifies a pool as one service sees it. service is "" for all services without controls of their own.
type poolKey struct{ service, pool string }

// NewWorld returns the world of a state. compiled, if not nil, returns pools that are already resolved against s and
// inputs.
func NewWorld(s *policy.State, inputs steer.PoolInputs, compiled func(name string) *steer.Pool) *World {
	w := &World{state: s, inputs: inputs, ownControls: map[string]bool{}, pools: newPoolCache(s)}
	for _, c := range s.Controls.All {
		if t, err := policy.ParseTarget(c.Target); err == nil && t.Kind == policy.TargetService {
			w.ownControls[t.Name] = true
		}
	}

	unbounded := withoutShedding(s)
	w.resolve = func(key poolKey) *steer.Pool {
		o := s.Pools.Ref(key.pool)
		switch {
		case o == nil:
			return nil
		case compiled != nil && key.service == "":
			return compiled(key.pool)
		}

		answers := make([]steer.Answers, len(o.Spec.Endpoints))
		for i := range answers {
			answers[i] = edition.Answers(s, &o.Spec.Endpoints[i])
		}

		by := inputs
		by.Service = key.service
		return steer.NewPool(unbounded, &o.Spec, answers, by)
	}
	return w
}

// WorldOf returns the world of a state, without any node's local inputs.
func WorldOf(s *policy.State) *World {
	return NewWorld(s, steer.PoolInputs{Domains: health.DownDomains(s, nil)}, nil)
}

// sharePools makes w use the pools of was on which the controls of both have the same effect. It does nothing if the
// worlds differ in more than their controls.
func (w *World) sharePools(was *World) {
	others := func(s *policy.State) [6]uint64 {
		return [6]uint64{s.Verdicts.Sum(), s.Primaries.Sum(), s.Monitors.Sum(), s.Providers.Sum(), s.SafetyRules.Sum(), s.Sheds.Sum()}
	}
	if !sameTrees(was.state, w.state) || others(was.state) != others(w.state) {
		return
	}

	resolve := w.resolve
	old := was.state.ActiveControls("")
	next := w.state.ActiveControls("")
	w.resolve = func(key poolKey) *steer.Pool {
		o := w.state.Pools.Ref(key.pool)
		if o == nil || key.service != "" {
			return resolve(key)
		}

		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; old.EffectOn(&o.Spec, e) != next.EffectOn(&o.Spec, e) {
				return resolve(key)
			}
		}
		return was.pool(key)
	}
}

// withoutShedding returns a copy of s without what only shedding needs of a pool: its region's capacity, and what is shed.
func withoutShedding(s *policy.State) *policy.State {
	c := *s
	c.Sheds = policy.NewState().Sheds
	c.Regions = s.Regions.Copy()
	for name, o := range s.Regions.All {
		if o.Spec.Capacity != nil {
			o.Spec.Capacity = nil
			c.Regions.Set(name, o)
		}
	}
	return &c
}

// Assuming returns the world in which endpoints have the given statuses, unless a control forces theirs. Failure
// domains fail and recover accordingly, with their other endpoints. An endpoint without a monitor stays available.
//
// change.Apply reaches this method with every endpoint assumed up, so that result must not change.
func (w *World) Assuming(statuses map[string]policy.Status) *World {
	if len(statuses) == 0 {
		return w
	}

	// What followed from w's own assumptions may not follow any more, so start again from the real world.
	actual := cmp.Or(w.actual, w)
	assumed := map[string]policy.Status{}
	maps.Copy(assumed, w.assumed)
	maps.Copy(assumed, statuses)
	scenario := whatif.NewScenario(actual.state, actual.inputs, assumed)

	next := *actual
	next.actual = actual
	next.assumed = assumed
	next.unnoticed = scenario.Unnoticed
	next.trees = nil
	next.pools = newPoolCache(actual.state)
	next.resolve = func(key poolKey) *steer.Pool {
		if p := actual.pool(key); p != nil {
			return scenario.Revise(p, key.service)
		}
		return nil
	}
	return &next
}

// endpointsOf returns the endpoints of a target, each with the status down.
func (w *World) endpointsOf(target string) map[string]policy.Status {
	down := map[string]policy.Status{}
	if t, err := policy.ParseTarget(target); err == nil {
		for pool, e := range w.state.CoveredEndpoints(t) {
			down[policy.EndpointID(pool.Name, e.Name)] = policy.Down
		}
	}
	return down
}

// undisturbed returns the world in which every endpoint is up and there are no controls.
func (w *World) undisturbed() *World {
	s := *w.state
	s.Controls = policy.NewState().Controls
	up := map[string]policy.Status{}
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			up[policy.EndpointID(name, o.Spec.Endpoints[i].Name)] = policy.Up
		}
	}
	return NewWorld(&s, steer.PoolInputs{}, nil).Assuming(up)
}

// pool returns the resolved pool for key, which is cached. Concurrent callers may each resolve it, but all get the same
// result.
func (w *World) pool(key poolKey) *steer.Pool {
	w.pools.mu.RLock()
	p, ok := w.pools.byKey[key]
	w.pools.mu.RUnlock()
	if ok {
		return p
	}

	p = w.resolve(key)

	w.pools.mu.Lock()
	defer w.pools.mu.Unlock()
	if first, ok := w.pools.byKey[key]; ok {
		return first
	}
	w.pools.byKey[key] = p
	return p
}

// poolsOf returns a lookup function for the pools of a service.
func (w *World) poolsOf(service string) func(name string) *steer.Pool {
	if !w.ownControls[service] {
		service = ""
	}
	return func(name string) *steer.Pool { return w.pool(poolKey{service, name}) }
}

// Tree returns the steering tree of a service, or nil if there is no such service.
func (w *World) Tree(service string) *steer.Tree {
	if tree, ok := w.trees[service]; ok {
		return tree
	}

	o := w.state.Services.Ref(service)
	if o == nil {
		return nil
	}

	tree, err := steer.NewTree(w.state, &o.Spec, w.poolsOf(service))
	if err != nil { // a state holds only valid trees
		return nil
	}

	tree.LegacyIPv6 = w.state.Feature < feature.IPv6Answers // the safety rule maxLoad decides by these results
	return tree
}

// treeLike is like Tree, but several times faster. It takes the service's tree in a world that differs only in health and
// controls, and returns that tree itself if its pools are the same.
func (w *World) treeLike(service string, other *steer.Tree) *steer.Tree {
	pools, pool := make([]*steer.Pool, len(other.Pools)), w.poolsOf(service)
	for i, p := range other.Pools {
		pools[i] = pool(p.Name)
	}
	if slices.Equal(pools, other.Pools) {
		return other
	}

	tree := other.WithPools(pools)
	tree.ApplySafetyRules(w.state, &w.state.Services.Ref(service).Spec)
	return tree
}

// sameTrees reports whether the steering trees of two states differ at most in their endpoints' health and controls.
func sameTrees(a, b *policy.State) bool {
	sums := func(s *policy.State) [6]uint64 {
		return [6]uint64{s.Services.Sum(), s.Templates.Sum(), s.Pools.Sum(), s.Regions.Sum(), s.Zones.Sum(), s.Resolutions.Sum()}
	}
	return sums(a) == sums(b)
}

// LossTargets returns the sorted targets of the regions, and then of the providers, that have an endpoint.
func LossTargets(s *policy.State) []string {
	regions, providers := map[string]bool{}, map[string]bool{}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			if r := s.Region(o.Spec.Endpoints[i].RegionOr(&o.Spec)); r != nil {
				regions["region/"+r.Name] = true
				if r.Provider != "" {
					providers["provider/"+r.Provider] = true
				}
			}
		}
	}

	return append(slices.Sorted(maps.Keys(regions)), slices.Sorted(maps.Keys(providers))...)
}
