package snapshot

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// A delta lists what may have changed since the previous snapshot. Everything else can be reused.
type news struct {
	everybody bool     // controls, failure domains or local inputs changed, so any pool or service may have
	judged    []string // pools whose verdicts changed
	pools     []string // pools whose configuration changed
	services  []string // services whose configuration changed, but not their names
	added     []string // new services
	deleted   []string // deleted services
	newPools  []string
	zones     []string // keys of the zones whose records, keys or serial changed
}

// maxEditedServices is the number of edited services beyond which a full compilation is faster.
const maxDeclared = 256

// churnDivisor limits the services and pools added or deleted since the last full compilation to 1/churnDivisor of its
// services.
const addedPart = 16

// deltaSince returns the changes since prev. ok is false if they need a full compilation.
func (s *Snapshot) since(prev *Snapshot) (n news, ok bool) {
	was, is := prev.State, s.State
	if prev.index == nil || prev.local.Geo != s.local.Geo || prev.index.entangled || catalogsDiffer(was, is) {
		return n, false
	}
	for _, sums := range [][2]uint64{
		{was.Regions.Sum(), is.Regions.Sum()}, {was.Monitors.Sum(), is.Monitors.Sum()},
		{was.Templates.Sum(), is.Templates.Sum()}, {was.SafetyRules.Sum(), is.SafetyRules.Sum()},
		{was.Providers.Sum(), is.Providers.Sum()}, {was.Places.Sum(), is.Places.Sum()}, {was.Latencies.Sum(), is.Latencies.Sum()}, {was.Loads.Sum(), is.Loads.Sum()},
	} {
		if sums[0] != sums[1] {
			return n, false
		}
	}
	services := is.Services.Touched(was.Services)
	if len(services) > maxDeclared {
		return n, false
	}
	for _, id := range services {
		switch before, after := was.Services.Ref(id), is.Services.Ref(id); {
		case before == nil && after == nil:
		case after == nil && len(was.HiddenBy(&before.Spec)) > 0: // hidden records reappear
			return n, false
		case after != nil && before != nil && !slices.Equal(before.Spec.Owners(), after.Spec.Owners()): // names leave the zones
			return n, false
		case !slices.Equal(boundedPools(is, before), boundedPools(is, after)): // the pools' other services get a different share of the load
			return n, false
		case after == nil:
			n.deleted = append(n.deleted, id)
		case before == nil:
			n.added = append(n.added, id)
		default:
			n.services = append(n.services, id)
		}
	}
	pools, ok := is.Pools.Since(was.Pools)
	if !ok && is.Pools.Sum() != was.Pools.Sum() {
		return n, false
	}
	slices.Sort(pools)
	for _, name := range slices.Compact(pools) {
		switch {
		case !is.Pools.Has(name):
			return n, false
		case was.Pools.Has(name):
			n.pools = append(n.pools, name)
		default:
			n.newPools = append(n.newPools, name)
		}
	}
	if len(prev.moved)+len(n.added)+len(n.deleted)+len(prev.newPools)+len(n.newPools) > len(prev.index.services)/addedPart {
		return n, false
	}
	if n.zones, ok = since(is.Zones, was.Zones); !ok {
		return n, false
	}
	for _, key := range n.zones {
		z, _ := is.Zones.Get(key)
		if _, ok := z.Owners.Since(prev.zones[key].static.Owners); !ok { // the zone was replaced as a whole
			return n, false
		}
	}
	if len(n.zones) > 0 || was.Resolutions.Sum() != is.Resolutions.Sum() {
		n.pools = append(n.pools, resolving(is)...)
		slices.Sort(n.pools)
		n.pools = slices.Compact(n.pools)
	}
	n.zones = append(n.zones, restyled(was, is)...)
	n.everybody = was.Controls.Sum() != is.Controls.Sum() || !maps.Equal(prev.local.Down, s.local.Down) || !maps.Equal(prev.domains, s.domains) ||
		!maps.Equal(prev.local.Passing, s.local.Passing) || !maps.Equal(prev.local.Writers, s.local.Writers)
	if !n.everybody {
		checks, ok := is.Verdicts.Since(was.Verdicts)
		for _, check := range slices.Concat(checks, differ(prev.local.Near, s.local.Near), is.Primaries.Touched(was.Primaries)) {
			pool, _, _ := strings.Cut(check, "/")
			if _, declared := slices.BinarySearch(n.pools, pool); !declared {
				n.judged = append(n.judged, pool)
			}
		}
		slices.Sort(n.judged)
		n.judged = slices.Compact(n.judged)
		n.everybody = !ok
	}
	return n, true
}

// editedKeys returns the sorted keys whose values differ between two trees. ok is false if a key was added or removed,
// or the differences are unknown.
func since[T any](is, was *policy.Tree[T]) (names []string, ok bool) {
	if is.Sum() == was.Sum() && is.Len() == was.Len() {
		return nil, true
	}
	names, ok = is.Since(was)
	for _, name := range names {
		ok = ok && is.Has(name) && was.Has(name)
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
func resolving(s *policy.State) (pools []string) {
	for name := range s.Flattening {
		pools = append(pools, name)
	}
	return pools
}

// changedKeys returns the keys whose values differ between two maps.
func differ(a, b map[string]policy.Duration) (keys []string) {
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
func (s *Snapshot) update(prev *Snapshot, n news) error {
	s.geo, s.census, s.rtt, s.index, s.users, s.maps, s.zones, s.borrowed = prev.geo, prev.census, prev.rtt, prev.index, prev.users, prev.maps, prev.zones, true
	s.pools, s.Services, s.moved, s.newPools = prev.pools, prev.Services, prev.moved, prev.newPools
	if n.everybody {
		s.pools, s.Services = s.pools.AllAnew(s.poolAgain), s.Services.AllAnew(s.again)
	}
	if len(n.added)+len(n.deleted) > 0 {
		s.moved = copyOf(s.moved)
	}
	var steered []overlay
	var unused []*geography // classifiers that may have lost their last service
	for _, id := range n.deleted {
		i, _ := s.place(id)
		unused = append(unused, s.Services.Last(i).geo)
		steered = append(steered, s.remove(i)...)
	}
	s.addPools(prev, n.newPools)
	judged := s.renewPools(prev, n.judged)
	var reshaped []int32
	for _, i := range s.renewPools(prev, n.pools) {
		if prev.pools.At(i).SameShape(s.pools.At(i)) { // for example a new address: its services keep their classifiers
			judged = append(judged, i)
		} else {
			reshaped = append(reshaped, i)
		}
	}
	declared := s.usersOf(reshaped)
	if slices.ContainsFunc(judged, func(i int32) bool { return s.users.At(i).len() > s.Services.Len()/2 }) {
		s.Services = s.Services.AllAnew(s.again) // faster than listing them
	} else if len(judged) > 0 {
		s.Services = s.Services.Anew(s.usersOf(judged), nil, s.again)
	}
	for i, id := range n.added {
		s.moved[id] = int32(s.Services.Len() + i)
		steered = append(steered, overlays(&s.State.Services.Ref(id).Spec, s.moved[id])...)
	}
	s.editZones(n.zones, steered)
	edited := make(map[int32]string, len(n.services)+len(n.added))
	for _, id := range slices.Concat(n.services, n.added) {
		i, _ := s.place(id)
		edited[i] = id
	}
	if len(edited)+len(declared)+len(unused) == 0 {
		return nil
	}
	declared = slices.AppendSeq(declared, maps.Keys(edited))
	slices.Sort(declared)
	return s.declare(prev, slices.Compact(declared), edited, unused)
}

// cloneIndexes is like maps.Clone, but never returns nil.
func copyOf(places map[string]int32) map[string]int32 {
	if places == nil {
		return map[string]int32{}
	}
	return maps.Clone(places)
}

// removeService deletes the service at an index and moves the last service there. It returns the resulting changes to
// the zones' steered names.
func (s *Snapshot) remove(place int32) []overlay {
	end := int32(s.Services.Len() - 1)
	gone, last := s.Services.Last(place), s.Services.Last(end)
	s.employ(place, gone.Spec(), last.Spec())
	s.employ(end, last.Spec(), new(policy.Service))
	s.Services = s.Services.Anew([]int32{place}, func(int32) *Service { return last }, s.again).Shorter()
	s.moved[last.ID] = place
	s.moved[gone.ID] = nowhere
	return append(overlays(last.Spec(), place), overlays(gone.Spec(), nowhere)...)
}

// addPools appends new pools to s.pools.
func (s *Snapshot) addPools(prev *Snapshot, names []string) {
	if len(names) == 0 {
		return
	}
	s.newPools = copyOf(s.newPools)
	places := make([]int32, len(names))
	for i, name := range names {
		places[i] = int32(s.pools.Len() + i)
		s.newPools[name] = places[i]
	}
	s.users = s.users.Longer(len(names)).With(places, func(int32) *users { return new(users) })
	s.pools = s.pools.Longer(len(names)).With(places, func(i int32) *steer.Pool { return s.newPool(prev, names[i-places[0]]) })
}

// newPool resolves the named pool against the current state.
func (s *Snapshot) newPool(prev *Snapshot, name string) *steer.Pool {
	spec := &s.State.Pools.Ref(name).Spec
	return steer.NewPool(s.State, spec, s.answers(prev, spec), s.beside())
}

// renewPools recompiles the named pools of prev, and returns the sorted indexes of those that changed.
func (s *Snapshot) renewPools(prev *Snapshot, names []string) []int32 {
	made := map[int32]*steer.Pool{}
	for _, name := range names {
		if i, ok := prev.poolPlace(name); ok { // otherwise the pool is new, or the verdict is for a deleted pool
			if p := s.newPool(prev, name); !prev.pools.At(i).Equal(p) {
				made[i] = p
			}
		}
	}
	places := slices.Sorted(maps.Keys(made))
	if len(places) > 0 {
		s.pools = s.pools.With(places, func(i int32) *steer.Pool { return made[i] })
	}
	return places
}

// refreshPool returns last updated for the current verdicts and controls. It is the build function of s.pools, so
// queries may call it.
func (s *Snapshot) poolAgain(_ int32, last *steer.Pool) *steer.Pool {
	o := s.State.Pools.Ref(last.Name)
	return last.Renew(s.State, &o.Spec, last.Answers, s.beside())
}

// recompileServices compiles the services at the sorted indexes. Those in edited, which maps indexes to IDs, are
// compiled from scratch. unused lists classifiers to drop if no service needs them any more.
func (s *Snapshot) declare(prev *Snapshot, places []int32, edited map[int32]string, unused []*geography) error {
	s.alike = map[likeness]*Service{}
	defer func() { s.alike = nil }()
	services, added := make([]*Service, 0, len(places)), 0
	var none policy.Service
	for _, i := range places {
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
			s.employ(i, was, &spec.Spec)
		} else {
			id, old, spec = last.ID, last, last.spec
		}
		svc, err := s.service(prev, old, id, spec)
		if err != nil {
			return fmt.Errorf("service %s: %w", id, err)
		}
		services = append(services, svc)
		if last != nil && svc.geo != last.geo && !slices.Contains(unused, last.geo) { // a pool's centroid moved, or the tree uses other places
			unused = append(unused, last.geo)
		}
	}
	s.Services = s.Services.Longer(added).Anew(places, func(i int32) *Service {
		at, _ := slices.BinarySearch(places, i)
		return services[at]
	}, s.again)
	s.forget(unused)
	if (len(s.maps) > maxDivided) != s.folds {
		return errFolds
	}
	s.divide()
	return nil
}

// dropUnusedClassifiers removes those of the given classifiers that no service uses.
func (s *Snapshot) forget(geographies []*geography) {
	unused := map[*geography]bool{}
	for _, g := range geographies {
		unused[g] = true
	}
	for i := 0; i < s.Services.Len() && len(unused) > 0; i++ {
		delete(unused, s.Services.Last(int32(i)).geo)
	}
	if len(unused) > 0 {
		s.maps, s.borrowed = maps.Clone(s.maps), false
		maps.DeleteFunc(s.maps, func(_ string, g *geography) bool { return unused[g] })
	}
}
