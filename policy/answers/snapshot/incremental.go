package snapshot

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A delta lists what may have changed since the previous snapshot. Everything else can be reused.
type delta struct {
	all          bool     // controls, failure domains, a region's shedding or local inputs changed, so any pool or service may have
	verdictPools []string // pools whose verdicts or shedding changed
	pools        []string // pools whose configuration changed
	services     []string // services whose configuration changed, but not their names
	added        []string // new services
	deleted      []string // deleted services
	newPools     []string
	zones        []string // keys of the zones whose records, keys or serial changed
}

// maxEditedServices is the number of edited services beyond which a full compilation is faster.
const maxEditedServices = 256

// churnDivisor limits the services and pools added or deleted since the last full compilation to 1/churnDivisor of its
// services.
const churnDivisor = 16

// deltaSince returns the changes since prev. ok is false if they need a full compilation.
func (s *Snapshot) deltaSince(prev *Snapshot) (d delta, ok bool) {
	oldState, newState := prev.State, s.State
	if prev.index == nil || prev.local.Geo != s.local.Geo || !sameGeography(oldState, newState) || catalogsDiffer(oldState, newState) {
		return d, false
	}

	followsLoads := newState.Feature < feature.Shedding
	if followsLoads && prev.pressuresDiffer(newState) {
		return d, false
	}

	for _, sums := range [][2]uint64{
		{oldState.Regions.Sum(), newState.Regions.Sum()}, {oldState.Monitors.Sum(), newState.Monitors.Sum()},
		{oldState.Templates.Sum(), newState.Templates.Sum()}, {oldState.SafetyRules.Sum(), newState.SafetyRules.Sum()},
		{oldState.Providers.Sum(), newState.Providers.Sum()}, {oldState.Latencies.Sum(), newState.Latencies.Sum()},
		{uint64(oldState.Feature), uint64(newState.Feature)},
	} {
		if sums[0] != sums[1] {
			return d, false
		}
	}

	services := newState.Services.Touched(oldState.Services)
	if len(services) > maxEditedServices {
		return d, false
	}

	for _, id := range services {
		switch before, after := oldState.Services.Ref(id), newState.Services.Ref(id); {
		case before == nil && after == nil:
		case after == nil && len(oldState.HiddenBy(&before.Spec)) > 0: // hidden records reappear
			return d, false
		case after != nil && before != nil && !slices.Equal(before.Spec.Owners(), after.Spec.Owners()): // names leave the zones
			return d, false
		case followsLoads && !slices.Equal(boundedPools(newState, before), boundedPools(newState, after)): // the pools' other services get a different share of the load
			return d, false
		case after == nil:
			d.deleted = append(d.deleted, id)
		case before == nil:
			d.added = append(d.added, id)
		default:
			d.services = append(d.services, id)
		}
	}

	pools, ok := newState.Pools.Since(oldState.Pools)
	if !ok && newState.Pools.Sum() != oldState.Pools.Sum() {
		return d, false
	}

	slices.Sort(pools)
	for _, name := range slices.Compact(pools) {
		switch {
		case !newState.Pools.Has(name):
			return d, false
		case oldState.Pools.Has(name):
			d.pools = append(d.pools, name)
		default:
			d.newPools = append(d.newPools, name)
		}
	}

	if len(prev.moved)+len(d.added)+len(d.deleted)+len(prev.newPools)+len(d.newPools) > len(prev.index.services)/churnDivisor {
		return d, false
	}
	if d.zones, ok = editedKeys(newState.Zones, oldState.Zones); !ok {
		return d, false
	}

	for _, key := range d.zones {
		z, _ := newState.Zones.Get(key)
		if _, ok := z.Owners.Since(prev.zones[key].static.Owners); !ok { // the zone was replaced as a whole
			return d, false
		}
	}

	if len(d.zones) > 0 || oldState.Resolutions.Sum() != newState.Resolutions.Sum() {
		d.pools = append(d.pools, flatteningPools(newState)...)
		slices.Sort(d.pools)
		d.pools = slices.Compact(d.pools)
	}

	d.zones = append(d.zones, zonesWithChangedApex(oldState, newState)...)
	shedPools, regionSheds := changedSheds(oldState, newState)
	d.all = regionSheds || oldState.Controls.Sum() != newState.Controls.Sum() || !maps.Equal(prev.local.Down, s.local.Down) || !health.SameDomains(prev.domains, s.domains) ||
		!maps.Equal(prev.local.Passing, s.local.Passing) || !maps.Equal(prev.local.Writers, s.local.Writers)
	if !d.all {
		checks, ok := newState.Verdicts.Since(oldState.Verdicts)
		for _, check := range slices.Concat(checks, changedKeys(prev.local.Near, s.local.Near), newState.Primaries.Touched(oldState.Primaries), shedPools) {
			pool, _, _ := strings.Cut(check, "/")
			if _, declared := slices.BinarySearch(d.pools, pool); !declared {
				d.verdictPools = append(d.verdictPools, pool)
			}
		}

		slices.Sort(d.verdictPools)
		d.verdictPools = slices.Compact(d.verdictPools)
		d.all = !ok
	}

	return d, true
}

// pressuresDiffer reports whether the load on a pool, or a service's part in it, may be different in next. That affects
// answers only below feature.Shedding.
func (s *Snapshot) pressuresDiffer(next *policy.State) bool {
	layoutDiffers := s.State.Pools.Sum() != next.Pools.Sum() || s.State.Services.Sum() != next.Services.Sum()
	return s.State.Loads.Sum() != next.Loads.Sum() || (s.index.sharedCapacity && layoutDiffers)
}

// changedSheds returns the pools whose own shedding differs between two states, and whether that of a region does.
func changedSheds(oldState, newState *policy.State) (pools []string, region bool) {
	for _, target := range newState.Sheds.Touched(oldState.Sheds) {
		if name, ok := strings.CutPrefix(target, "pool/"); ok {
			pools = append(pools, name)
		} else {
			region = true
		}
	}
	return pools, region
}

// editedKeys returns the sorted keys whose values differ between two trees. ok is false if a key was added or removed,
// or the differences are unknown.
func editedKeys[T cowtree.Table[T, V], V any](newTree, oldTree T) (names []string, ok bool) {
	if newTree.Sum() == oldTree.Sum() && newTree.Len() == oldTree.Len() {
		return nil, true
	}
	names, ok = newTree.Since(oldTree)
	for _, name := range names {
		ok = ok && newTree.Has(name) && oldTree.Has(name)
	}
	slices.Sort(names)
	return slices.Compact(names), ok
}

// boundedPools returns the pools of a service that have a capacity. o may be nil.
func boundedPools(s *policy.State, o *policy.Object[policy.Service]) (pools []string) {
	if o == nil {
		return nil
	}
	for name := range s.PoolsOf(&o.Spec) {
		if p := s.Pools.Ref(name); p != nil && p.Spec.Capacity != nil {
			pools = append(pools, name)
		}
	}
	return pools
}

// flatteningPools returns the pools that have an endpoint that flattens a hostname.
func flatteningPools(s *policy.State) (pools []string) {
	for name := range s.FlatteningPools {
		pools = append(pools, name)
	}
	return pools
}

// changedKeys returns the keys whose values differ between two maps.
func changedKeys(a, b map[string]units.Duration) (keys []string) {
	for k, v := range a {
		if b[k] != v {
			keys = append(keys, k)
		}
	}

	for k := range b {
		if _, ok := a[k]; !ok {
			keys = append(keys, k)
		}
	}
	return keys
}

// update compiles s incrementally. It reuses the unchanged parts of prev, and marks the rest to be rebuilt on first
// access. Only edited services, and those whose pools changed shape, are compiled at once.
func (s *Snapshot) update(prev *Snapshot, d delta) error {
	s.geo = prev.geo
	s.census = prev.census
	s.rtt = prev.rtt
	s.index = prev.index
	s.dependents = prev.dependents
	s.classifiers = prev.classifiers
	s.zones = prev.zones
	s.sharesClassifiers = true

	s.regionLoads = prev.regionLoads
	s.pools = prev.pools
	s.Services = prev.Services
	s.moved = prev.moved
	s.newPools = prev.newPools

	if d.all {
		s.pools = InvalidateAll(s.pools, s.refreshPool)
		s.Services = InvalidateAll(s.Services, s.refreshService)
	}
	if len(d.added)+len(d.deleted) > 0 {
		s.moved = cloneIndexes(s.moved)
	}

	var steered []overlay
	var unused []*classifier // classifiers that may have lost their last service
	for _, id := range d.deleted {
		i, _ := s.serviceIndex(id)
		for side := range s.Services.Last(i).sides {
			unused = append(unused, side.classifier)
		}
		steered = append(steered, s.removeService(i)...)
	}

	s.addPools(prev, d.newPools)
	refreshed := s.renewPools(prev, d.verdictPools)
	var reshaped []int32
	for _, i := range s.renewPools(prev, d.pools) {
		if prev.pools.At(i).SameShape(s.pools.At(i)) { // for example a new address: its services keep their classifiers
			refreshed = append(refreshed, i)
		} else {
			reshaped = append(reshaped, i)
		}
	}

	recompile := s.dependentsOf(reshaped)
	if slices.ContainsFunc(refreshed, func(i int32) bool { return s.dependents.At(i).len() > s.Services.Len()/2 }) {
		s.Services = InvalidateAll(s.Services, s.refreshService) // faster than listing them
	} else if len(refreshed) > 0 {
		s.Services = invalidate(s.Services, s.dependentsOf(refreshed), nil, s.refreshService)
	}

	for i, id := range d.added {
		s.moved[id] = int32(s.Services.Len() + i)
		steered = append(steered, overlays(&s.State.Services.Ref(id).Spec, s.moved[id])...)
	}

	s.editZones(d.zones, steered)
	edited := make(map[int32]string, len(d.services)+len(d.added))
	for _, id := range slices.Concat(d.services, d.added) {
		i, _ := s.serviceIndex(id)
		edited[i] = id
	}

	if len(edited)+len(recompile)+len(unused) == 0 {
		return nil
	}

	recompile = slices.AppendSeq(recompile, maps.Keys(edited))
	slices.Sort(recompile)
	return s.recompileServices(prev, slices.Compact(recompile), edited, unused)
}

// cloneIndexes is like maps.Clone, but never returns nil.
func cloneIndexes(indexes map[string]int32) map[string]int32 {
	if indexes == nil {
		return map[string]int32{}
	}
	return maps.Clone(indexes)
}

// removeService deletes the service at an index and moves the last service there. It returns the resulting changes to
// the zones' steered names.
func (s *Snapshot) removeService(index int32) []overlay {
	end := int32(s.Services.Len() - 1)
	gone, last := s.Services.Last(index), s.Services.Last(end)
	s.updateDependents(index, gone.Spec(), last.Spec())
	s.updateDependents(end, last.Spec(), new(policy.Service))
	s.Services = withoutLast(invalidate(s.Services, []int32{index}, func(int32) *Service { return last }, s.refreshService))
	s.moved[last.ID] = index
	s.moved[gone.ID] = deletedIndex
	return append(overlays(last.Spec(), index), overlays(gone.Spec(), deletedIndex)...)
}

// addPools appends new pools to s.pools.
func (s *Snapshot) addPools(prev *Snapshot, names []string) {
	if len(names) == 0 {
		return
	}

	s.newPools = cloneIndexes(s.newPools)
	indexes := make([]int32, len(names))
	for i, name := range names {
		indexes[i] = int32(s.pools.Len() + i)
		s.newPools[name] = indexes[i]
	}

	s.dependents = withElements(grown(s.dependents, len(names)), indexes, func(int32) *dependents { return new(dependents) })
	s.pools = withElements(grown(s.pools, len(names)), indexes, func(i int32) *steer.Pool { return s.newPool(prev, names[i-indexes[0]]) })
}

// newPool resolves the named pool against the current state.
func (s *Snapshot) newPool(prev *Snapshot, name string) *steer.Pool {
	spec := &s.State.Pools.Ref(name).Spec
	return steer.NewPool(s.State, spec, s.poolAnswers(prev, spec), s.poolInputs())
}

// renewPools recompiles the named pools of prev, and returns the sorted indexes of those that changed.
func (s *Snapshot) renewPools(prev *Snapshot, names []string) []int32 {
	made := map[int32]*steer.Pool{}
	for _, name := range names {
		if i, ok := prev.poolIndex(name); ok { // otherwise the pool is new, or the verdict is for a deleted pool
			if p := s.newPool(prev, name); !prev.pools.At(i).Equal(p) {
				made[i] = p
			}
		}
	}

	indexes := slices.Sorted(maps.Keys(made))
	if len(indexes) > 0 {
		s.pools = withElements(s.pools, indexes, func(i int32) *steer.Pool { return made[i] })
	}
	return indexes
}

// refreshPool returns last updated for the current verdicts and controls. It is the build function of s.pools, so
// queries may call it.
func (s *Snapshot) refreshPool(_ int32, last *steer.Pool) *steer.Pool {
	o := s.State.Pools.Ref(last.Name)
	return last.Renew(s.State, &o.Spec, last.Answers, s.poolInputs())
}

// recompileServices compiles the services at the sorted indexes. Those in edited, which maps indexes to IDs, are
// compiled from scratch. unused lists classifiers to drop if no service needs them any more.
func (s *Snapshot) recompileServices(prev *Snapshot, indexes []int32, edited map[int32]string, unused []*classifier) error {
	s.interned = map[serviceKey]*Service{}
	defer func() { s.interned = nil }()

	services, added := make([]*Service, 0, len(indexes)), 0
	var none policy.Service
	for _, i := range indexes {
		var last *Service
		was := &none
		if int(i) < s.Services.Len() {
			last = s.Services.Last(i)
			was = last.Spec()
		} else {
			added++
		}

		id, isEdited := edited[i]
		var old *Service
		var spec *policy.Object[policy.Service]
		if isEdited {
			spec = s.State.Services.Ref(id)
			s.updateDependents(i, was, &spec.Spec)
		} else {
			id = last.ID
			old = last
			spec = last.spec
		}

		svc, err := s.compileService(prev, old, id, spec)
		if err != nil {
			return fmt.Errorf("service %s: %w", id, err)
		}

		services = append(services, svc)
		if last != nil && svc.classifier != last.classifier && !slices.Contains(unused, last.classifier) { // a pool's centroid moved, or the tree uses other places
			unused = append(unused, last.classifier)
		}
		if last != nil && last.inside != nil && (svc.inside == nil || svc.inside.classifier != last.inside.classifier) {
			unused = append(unused, last.inside.classifier)
		}
	}

	s.Services = invalidate(grown(s.Services, added), indexes, func(i int32) *Service {
		at, _ := slices.BinarySearch(indexes, i)
		return services[at]
	}, s.refreshService)
	s.dropUnusedClassifiers(unused)

	if (len(s.classifiers) > MaxDivided) != s.folded {
		return errRefold
	}

	s.buildClassifiers()
	return nil
}

// dropUnusedClassifiers removes those of the given classifiers that no service uses.
func (s *Snapshot) dropUnusedClassifiers(candidates []*classifier) {
	unused := map[*classifier]bool{}
	for _, g := range candidates {
		unused[g] = true
	}

	for i := 0; i < s.Services.Len() && len(unused) > 0; i++ {
		for side := range s.Services.Last(int32(i)).sides {
			delete(unused, side.classifier)
		}
	}

	if len(unused) > 0 {
		s.classifiers, s.sharesClassifiers = maps.Clone(s.classifiers), false
		maps.DeleteFunc(s.classifiers, func(_ string, g *classifier) bool { return unused[g] })
	}
}
