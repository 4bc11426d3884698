package safety

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// index records where the endpoints of each distinct steering tree are, so that checking a drain need not visit every
// pool. It is immutable, and also works for later states: pools and services that have changed since are checked
// directly.
type index struct {
	services  *policy.ServiceTable
	pools     *policy.PoolTable
	templates uint64 // checksum of the templates table

	// sites has one endpoint for each combination of region, availability zone and labels. Only a control that names a
	// pool, an endpoint, an address or a service distinguishes the endpoints of a site.
	sites  []policy.Endpoint
	trees  [][]string // the services that share each steering tree
	shapes []shape
	uses   []poolUse // sorted by pool
}

// shape groups the steering trees whose pools have the same answer kinds, weights and capacities at the same sites.
type shape struct {
	trees  []int32
	sites  []siteEndpoints
	fences bool // see confines
}

// siteEndpoints summarizes the endpoints that a pool has at one site.
type siteEndpoints struct {
	site  int32
	kinds uint16 // a bit for each policy.AnswerKind
}

// poolUse records that a steering tree uses a pool.
type poolUse struct {
	pool uint32 // from poolHash
	tree int32
}

// byPool orders uses by pool name.
func byPool(a, b poolUse) int { return cmp.Compare(a.pool, b.pool) }

// poolHash returns a hash of a pool's name. A collision causes a tree to be checked needlessly, which can change a result
// where the index overlooks a control, so the hash is the same on every node.
func poolHash(name string) uint32 {
	h := fnv.New32a()
	h.Write([]byte(name))
	return h.Sum32()
}

// cachedIndex is the most recently built index. It is only an optimization: see indexOf.
var cachedIndex = caches.New[index]()

// Prepare builds the index for the next drain ahead of time.
func Prepare(s *policy.State) { indexOf(s) }

// servicesPerChange limits how stale an index gets: it is rebuilt after more than one change per this many services.
const servicesPerChange = 100

// indexOf returns an index that leads to the same decisions as a new index of s. It rebuilds the cached one if that is
// too stale.
func indexOf(s *policy.State) *index {
	x := cachedIndex.Load()
	if x == nil || x.isTooStale(s) {
		x = newIndex(s)
		cachedIndex.Store(x)
	}
	return x
}

// isTooStale reports whether the index must be rebuilt for s.
func (x *index) isTooStale(s *policy.State) bool {
	if x.templates != s.Templates.Sum() {
		return true
	}

	changes := len(s.Services.Touched(x.services)) + len(s.Pools.Touched(x.pools))

	// What has changed is checked directly, against all controls. An old index would thus find a breach that a new one
	// overlooks, and a node that has just started would decide differently.
	if overlooksControls(s) {
		return changes > 0
	}
	return changes > s.Services.Len()/servicesPerChange
}

// seesAddresses reports whether an index takes the controls on addresses into account. Earlier releases overlook them,
// and every node must decide alike.
func seesAddresses(s *policy.State) bool { return s.Feature >= feature.Endpoints }

// overlooksControls reports whether s has a control that an index does not take into account.
func overlooksControls(s *policy.State) bool {
	if seesAddresses(s) {
		return false
	}

	for _, c := range s.Controls.Refs {
		for _, target := range c.Targets() {
			if t, _ := policy.ParseTarget(target); t.Kind == policy.TargetAddress {
				return true
			}
		}
	}
	return false
}

// maxRecentTrees bounds the memory for finding equal trees. A tree that is forgotten is only listed twice.
const maxRecentTrees = 1 << 14

// newIndex groups the services of s by steering tree, and records the pools that each tree uses.
func newIndex(s *policy.State) *index {
	x := &index{services: s.Services.Copy(), pools: s.Pools.Copy(), templates: s.Templates.Sum()} // copied, because s may still be modified
	trees := map[policy.SteeringID]int32{}
	sites := map[[3]string]int32{}
	shapes := map[string]int{}
	for id, o := range s.Services.Refs {
		key := o.Spec.SteeringID()
		if at, ok := trees[key]; ok {
			x.trees[at] = append(x.trees[at], id)
			continue
		}
		if len(trees) == maxRecentTrees {
			clear(trees)
		}

		at := int32(len(x.trees))
		trees[key], x.trees = at, append(x.trees, []string{id})
		for pool := range s.PoolsOf(&o.Spec) {
			x.uses = append(x.uses, poolUse{poolHash(pool), at})
		}

		sh, text := x.shapeOf(s, &o.Spec, sites)
		n, ok := shapes[string(text)]
		if !ok {
			n = len(x.shapes)
			shapes[string(text)], x.shapes = n, append(x.shapes, sh)
		}
		x.shapes[n].trees = append(x.shapes[n].trees, at)
	}

	slices.SortFunc(x.uses, byPool)
	return x
}

// shapeOf returns a service's shape and a key that identifies it. It adds any new sites to the index.
func (x *index) shapeOf(s *policy.State, svc *policy.Service, sites map[[3]string]int32) (sh shape, text []byte) {
	sh.fences = confines(s, svc)
	text = fmt.Append(text, sh.fences, svc.Inside != nil)

	var labels map[string]string // the last that were quoted, which the next endpoint usually has too
	var quoted string
	for pool, e := range endpointsOf(s, svc) {
		key := [3]string{e.RegionOr(pool), e.AZ}
		if len(e.Labels) > 0 {
			if !maps.Equal(e.Labels, labels) {
				labels, quoted = e.Labels, fmt.Sprintf("%q", e.Labels)
			}
			key[2] = quoted
		}

		site, ok := sites[key]
		if !ok {
			site, sites[key] = int32(len(x.sites)), int32(len(x.sites))
			x.sites = append(x.sites, policy.Endpoint{Region: key[0], AZ: e.AZ, Labels: e.Labels})
		}

		if e == &pool.Endpoints[0] {
			text = append(text, '|')
			if pool.Capacity != nil {
				text = fmt.Append(text, pool.Capacity.Limit)
			}
		}

		next := siteEndpoints{site, kindsOf(s, e)}
		text = fmt.Appendf(text, " %d:%d*%d", site, next.kinds, e.WeightOr1())
		if len(sh.sites) == 0 || sh.sites[len(sh.sites)-1] != next {
			sh.sites = append(sh.sites, next)
		}
	}

	return sh, text
}

// confines reports whether some clients of a service may be unable to get some of its endpoints: because of a fence, an
// inside, or a template whose last resort hides the service's own.
func confines(s *policy.State, svc *policy.Service) bool {
	return svc.Inside != nil || s.HasFence(&svc.Steer) || (svc.Steer.Template != "" && svc.LastResort != nil)
}

// endpointsOf iterates over the endpoints of a service, each once.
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

// kindsOf returns a bit set of the policy.AnswerKinds that an endpoint has.
func kindsOf(s *policy.State, e *policy.Endpoint) (kinds uint16) {
	for k := range policy.AnswerKinds {
		if s.EndpointHas(e, k) {
			kinds |= 1 << k
		}
	}
	return kinds
}

// possiblyEmpty returns the services that controls leave without an endpoint for some kind of answer, as a whole or in
// a fenced branch. It may return others too.
func (x *index) possiblyEmpty(s *policy.State) []string {
	isOut := steer.ExcludedFunc(s, "")
	siteOut := make([]bool, len(x.sites))
	for i := range x.sites {
		siteOut[i] = isOut(&policy.Pool{}, &x.sites[i])
	}

	return x.matching(s, func(id string, sh *shape) bool {
		var left, out uint16
		count := func(taken bool, kinds uint16) {
			if taken {
				out |= kinds
			} else {
				left |= kinds
			}
		}

		if sh != nil {
			for _, k := range sh.sites {
				count(siteOut[k.site], k.kinds)
			}
			return out&^left != 0 || (out != 0 && sh.fences)
		}

		svc := &x.services.Ref(id).Spec
		for pool, e := range endpointsOf(s, svc) {
			count(isOut(pool, e), kindsOf(s, e))
		}
		return out&^left != 0 || (out != 0 && confines(s, svc))
	})
}

// possiblyBelow returns the services that controls leave with less than a rule's minimum. It may return others too.
func (x *index) possiblyBelow(s *policy.State, floor *policy.AtLeast) []string {
	isOut := steer.ExcludedFunc(s, "")
	return x.matching(s, func(id string, _ *shape) bool {
		svc := &x.services.Ref(id).Spec
		if svc.Inside != nil { // each side must meet the minimum by itself
			return true
		}
		pools := slices.Collect(s.PoolsOf(svc))
		reach := steer.CoverageOf(s, pools, func(p *policy.Pool, e *policy.Endpoint) bool { return !isOut(p, e) })
		return slices.ContainsFunc(atLeastMeasures(floor, reach, "", nil), func(m measure) bool { return m.shortfall > 0 })
	})
}

// matching returns, in any order, the services that pass a test and those that are exceptions. It tests one service for
// each shape. A tree with a pool that is an exception is tested by itself, with a nil shape.
func (x *index) matching(s *policy.State, test func(id string, sh *shape) bool) []string {
	ids, exceptionPools := x.exceptions(s)
	apart := map[int32]bool{}
	for pool := range exceptionPools {
		for i, _ := slices.BinarySearchFunc(x.uses, poolUse{pool: pool}, byPool); i < len(x.uses) && x.uses[i].pool == pool; i++ {
			apart[x.uses[i].tree] = true
		}
	}

	for t := range apart {
		if test(x.trees[t][0], nil) {
			ids = append(ids, x.trees[t]...)
		}
	}

	for i := range x.shapes {
		sh := &x.shapes[i]
		first := slices.IndexFunc(sh.trees, func(t int32) bool { return !apart[t] })
		if first < 0 || !test(x.trees[sh.trees[first]][0], sh) {
			continue
		}

		for _, t := range sh.trees {
			if !apart[t] {
				ids = append(ids, x.trees[t]...)
			}
		}
	}

	return ids
}

// exceptions returns the services and pools (by poolHash) that the index does not describe in s, and that must be
// checked directly.
func (x *index) exceptions(s *policy.State) (services []string, pools map[uint32]bool) {
	services, pools = s.Services.Touched(x.services), map[uint32]bool{}
	for _, name := range s.Pools.Touched(x.pools) {
		pools[poolHash(name)] = true
	}
	for name := range s.FlatteningPools {
		pools[poolHash(name)] = true
	}

	for _, c := range s.Controls.Refs {
		for _, target := range c.Targets() {
			switch t, _ := policy.ParseTarget(target); t.Kind {
			case policy.TargetService:
				services = append(services, t.Name)
			case policy.TargetPool, policy.TargetEndpoint:
				pools[poolHash(t.Name)] = true
			case policy.TargetAddress:
				if !seesAddresses(s) {
					continue
				}
				for pool := range s.CoveredEndpoints(t) {
					pools[poolHash(pool.Name)] = true
				}
			}
		}
	}
	return services, pools
}
