package safety

import (
	"fmt"
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// index says where the endpoints of each distinct steering tree are, so that a drain need not look at every pool.
// It never changes. It serves later states too: the pools and services that have changed since are looked at directly.
type index struct {
	services  *policy.Tree[policy.Object[policy.Service]]
	pools     *policy.Tree[policy.Object[policy.Pool]]
	templates uint64 // sum of their table

	// sites has one endpoint for each combination of region, availability zone and labels.
	// Only a control that names a pool, an endpoint or a service tells the endpoints of a site apart.
	sites []policy.Endpoint
	trees []tree
}

// tree is a steering tree and the services that share it.
type tree struct {
	ids    []string
	stakes []stake
	shape  int32 // trees of one shape have the same weights and capacities at the same sites
	fences bool  // a branch keeps its clients
}

// uses says whether the tree has one of the pools, by poolSum.
func (t tree) uses(pools map[uint32]bool) bool {
	return slices.ContainsFunc(t.stakes, func(k stake) bool { return pools[k.pool] })
}

// stake is the endpoints that a pool has at a site.
type stake struct {
	pool  uint32 // poolSum
	site  int32
	kinds uint16 // a bit for each policy.AnswerKind
}

var poolSeed = maphash.MakeSeed()

// poolSum stands for a pool's name. When two names share one, a tree is looked at needlessly.
func poolSum(name string) uint32 { return uint32(maphash.String(poolSeed, name)) }

// latest is the index that was made last. It is only a shortcut: every index gives the same refusals.
var latest atomic.Pointer[index]

// Prepare builds the index for the next drain ahead of time.
func Prepare(s *policy.State) { indexOf(s) }

// outdatedAt limits how stale an index gets: it is rebuilt after one change per outdatedAt services.
const outdatedAt = 100

func indexOf(s *policy.State) *index {
	x := latest.Load()
	if x == nil || x.templates != s.Templates.Sum() ||
		len(s.Services.Touched(x.services))+len(s.Pools.Touched(x.pools)) > s.Services.Len()/outdatedAt {
		x = newIndex(s)
		latest.Store(x)
	}
	return x
}

// recentTrees bounds the memory for finding equal trees. One that is forgotten is only listed twice.
const recentTrees = 1 << 14

func newIndex(s *policy.State) *index {
	x := &index{services: s.Services.Copy(), pools: s.Pools.Copy(), templates: s.Templates.Sum()} // s may still be in the making
	trees, sites, shapes := map[policy.SteeringID]int{}, map[[3]string]int32{}, map[string]int32{}
	for id, o := range s.Services.Refs {
		key := o.Spec.SteeringID()
		at, ok := trees[key]
		if !ok {
			if len(trees) == recentTrees {
				clear(trees)
			}
			at, trees[key] = len(x.trees), len(x.trees)
			stakes, shape := x.stakesOf(s, &o.Spec, sites)
			if shapes[string(shape)] == 0 {
				shapes[string(shape)] = int32(len(shapes) + 1)
			}
			x.trees = append(x.trees, tree{stakes: stakes, shape: shapes[string(shape)], fences: s.Fences(&o.Spec.Steer)})
		}
		x.trees[at].ids = append(x.trees[at].ids, id)
	}
	return x
}

// stakesOf lists a service's stakes and spells out its shape. It adds the sites that are new.
func (x *index) stakesOf(s *policy.State, svc *policy.Service, sites map[[3]string]int32) (list []stake, shape []byte) {
	for pool, e := range endpointsOf(s, svc) {
		key := [3]string{e.RegionOr(pool), e.AZ}
		if len(e.Labels) > 0 {
			key[2] = fmt.Sprintf("%q", e.Labels)
		}
		site, ok := sites[key]
		if !ok {
			site, sites[key] = int32(len(x.sites)), int32(len(x.sites))
			x.sites = append(x.sites, policy.Endpoint{Region: key[0], AZ: e.AZ, Labels: e.Labels})
		}
		if e == &pool.Endpoints[0] {
			shape = append(shape, '|')
			if pool.Capacity != nil {
				shape = fmt.Append(shape, pool.Capacity.Limit)
			}
		}
		shape = fmt.Appendf(shape, " %d*%d", site, e.WeightOr1())
		if next := (stake{poolSum(pool.Name), site, kindsOf(s, e)}); len(list) == 0 || list[len(list)-1] != next {
			list = append(list, next)
		}
	}
	return list, shape
}

// endpointsOf goes through the endpoints of a service, each once.
func endpointsOf(s *policy.State, svc *policy.Service) func(yield func(*policy.Pool, *policy.Endpoint) bool) {
	return func(yield func(*policy.Pool, *policy.Endpoint) bool) {
		seen := map[string]bool{}
		for name := range s.PoolsOf(svc) {
			if seen[name] {
				continue
			}
			seen[name] = true
			o := s.Pools.Ref(name)
			for i := 0; o != nil && i < len(o.Spec.Endpoints); i++ {
				if !yield(&o.Spec, &o.Spec.Endpoints[i]) {
					return
				}
			}
		}
	}
}

func kindsOf(s *policy.State, e *policy.Endpoint) (kinds uint16) {
	for k := range policy.AnswerKinds {
		if s.Has(e, k) {
			kinds |= 1 << k
		}
	}
	return kinds
}

// losers lists the services that controls leave without an endpoint for some kind of answer, as a whole or in a
// fenced branch. It may list others too.
func (x *index) losers(s *policy.State) []string {
	ids, unsure := x.exceptions(s)
	isOut := steer.Out(s, "")
	siteOut := make([]bool, len(x.sites))
	for i := range x.sites {
		siteOut[i] = isOut(&policy.Pool{}, &x.sites[i])
	}
	for _, t := range x.trees {
		var left, out uint16
		count := func(taken bool, kinds uint16) {
			if taken {
				out |= kinds
			} else {
				left |= kinds
			}
		}
		if t.uses(unsure) {
			for pool, e := range endpointsOf(s, &x.services.Ref(t.ids[0]).Spec) {
				count(isOut(pool, e), kindsOf(s, e))
			}
		} else {
			for _, k := range t.stakes {
				count(siteOut[k.site], k.kinds)
			}
		}
		if out&^left != 0 || t.fences && out != 0 {
			ids = append(ids, t.ids...)
		}
	}
	return ids
}

// below lists the services that controls leave with less than a floor. It may list others too.
func (x *index) below(s *policy.State, floor *policy.AtLeast) []string {
	ids, unsure := x.exceptions(s)
	isOut := steer.Out(s, "")
	short := func(t tree) bool {
		pools := slices.Collect(s.PoolsOf(&x.services.Ref(t.ids[0]).Spec))
		reach := steer.ReachOf(s, pools, func(p *policy.Pool, e *policy.Endpoint) bool { return !isOut(p, e) })
		return slices.ContainsFunc(atLeast(floor, reach, "", nil), func(m measure) bool { return m.short > 0 })
	}
	byShape := map[int32]bool{}
	for _, t := range x.trees {
		is, known := byShape[t.shape]
		if t.uses(unsure) {
			is = short(t)
		} else if !known {
			is = short(t)
			byShape[t.shape] = is
		}
		if is {
			ids = append(ids, t.ids...)
		}
	}
	return ids
}

// exceptions are the services and pools (by poolSum) that the index cannot speak for in a state.
func (x *index) exceptions(s *policy.State) (services []string, pools map[uint32]bool) {
	services, pools = s.Services.Touched(x.services), map[uint32]bool{}
	for _, name := range s.Pools.Touched(x.pools) {
		pools[poolSum(name)] = true
	}
	for name := range s.Flattening {
		pools[poolSum(name)] = true
	}
	for _, c := range s.Controls.Refs {
		switch t, _ := policy.ParseTarget(c.Target); t.Kind {
		case "service":
			services = append(services, t.Name)
		case "pool", "endpoint":
			pools[poolSum(t.Name)] = true
		}
	}
	return services, pools
}
