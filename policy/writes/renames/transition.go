package renames

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
)

// An Arrival is an endpoint that a change adds, edits or gives to a service.
type Arrival struct {
	Placed
	// Was is the endpoint from before the change that had its ID and its server, or nil.
	Was *Placed
	// Replaces holds the other endpoints of its server whose place it takes: in its pool, in a service, or else anywhere.
	Replaces []Placed
}

// maxUnplaced is the most endpoints of one server that can be replaced without any clue to which arrival replaces
// which. Beyond that, the arrivals of the server count as new.
const maxUnplaced = 64

// A Transition says which endpoints take the places of others in a change of the configuration. It is the same on every
// node.
type Transition struct {
	Arrivals []Arrival // sorted by pool
	// Displaced holds, for each pool that a change gives to some services, the pools that it takes from them.
	Displaced map[string][]string
	// Ahead holds those of them that some service lists before a pool that it keeps.
	Ahead map[string]bool
	// Departures holds the endpoints whose servers it deletes.
	Departures []Placed

	returned  map[*Arrival][]deletedServer // see findReturned
	movedInto func() map[string][]Placed   // see findMovedInto

	before, after         *policy.State
	usedBefore, usedAfter func() map[string]bool
}

// TransitionOf compares two states. It takes little time unless the second has controls, or endpoints have left pools or
// services.
func TransitionOf(before, after *policy.State) *Transition {
	t := &Transition{before: before, after: after}
	t.usedBefore = sync.OnceValue(func() map[string]bool { return PoolsInUse(before) })
	t.usedAfter = sync.OnceValue(func() map[string]bool { return PoolsInUse(after) })
	t.movedInto = sync.OnceValue(t.findMovedInto)
	if before.Pools.Len() == 0 {
		return t
	}

	edited := editedKeys(before.Pools, after.Pools)
	t.compareServices()
	if after.Controls.Len() == 0 && !t.displacesAny() && !slices.ContainsFunc(edited, t.editsEndpoints) {
		return t
	}

	t.collect(slices.Concat(edited, slices.Collect(maps.Keys(t.Displaced)), movedPools(before, after)))
	t.findReplaced(edited)
	t.returned = t.findReturned()
	return t
}

// Served reports whether an arrival had its ID and its server before the change, and some service used it.
func (t *Transition) Served(a *Arrival) bool { return a.Was != nil && t.usedBefore()[a.Pool.Name] }

// origins returns the endpoints from before the change that an arrival stands for.
func (a *Arrival) origins() []Placed {
	if a.Was == nil {
		return a.Replaces
	}
	return append([]Placed{*a.Was}, a.Replaces...)
}

// wasUnder reports whether a target covered any origin of an arrival.
func (a *Arrival) wasUnder(target string) bool {
	return slices.ContainsFunc(a.origins(), func(old Placed) bool { return slices.Contains(old.targets(), target) })
}

// arrival returns the arrival with an endpoint's ID, or nil if the change leaves that endpoint alone.
func (t *Transition) arrival(p Placed) *Arrival {
	i, _ := slices.BinarySearchFunc(t.Arrivals, p.Pool.Name, func(a Arrival, pool string) int { return strings.Compare(a.Pool.Name, pool) })
	for ; i < len(t.Arrivals) && t.Arrivals[i].Pool.Name == p.Pool.Name; i++ {
		if a := &t.Arrivals[i]; a.Endpoint.Name == p.Endpoint.Name {
			return a
		}
	}
	return nil
}

// PoolsInUse returns the names of the pools that some service uses.
func PoolsInUse(s *policy.State) map[string]bool {
	used := map[string]bool{}
	for _, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			used[pool] = true
		}
	}
	return used
}

// editedKeys returns the keys whose values differ between two tables. Unlike Touched, it gives the same on every node.
func editedKeys[T cowtree.Table[T, policy.Object[V]], V any](before, after T) []string {
	return slices.DeleteFunc(after.Touched(before), func(key string) bool {
		was, is := before.Ref(key), after.Ref(key)
		return was == is || (was != nil && is != nil && reflect.DeepEqual(was.Spec, is.Spec))
	})
}

// compareServices sets Displaced and Ahead.
func (t *Transition) compareServices() {
	before, after := t.before, t.after
	ids := after.Services.Touched(before.Services)
	if before.Templates.Sum() != after.Templates.Sum() {
		ids = nil
		for id := range after.Services.Refs {
			ids = append(ids, id)
		}
	}

	poolsOf := func(s *policy.State, id string) []string {
		if o := s.Services.Ref(id); o != nil {
			return slices.Collect(s.PoolsOf(&o.Spec))
		}
		return nil
	}

	t.Displaced, t.Ahead = map[string][]string{}, map[string]bool{}
	for _, id := range ids {
		had, has := poolsOf(before, id), poolsOf(after, id)
		isKept := func(pool string) bool { return slices.Contains(had, pool) && slices.Contains(has, pool) }
		lost := slices.DeleteFunc(slices.Clone(had), isKept)
		for i, pool := range has {
			if isKept(pool) {
				continue
			}

			t.Displaced[pool] = append(t.Displaced[pool], lost...)
			if slices.ContainsFunc(has[i:], isKept) {
				t.Ahead[pool] = true
			}
		}
	}

	for pool, lost := range t.Displaced {
		slices.Sort(lost)
		t.Displaced[pool] = slices.Compact(lost)
	}
}

func (t *Transition) displacesAny() bool {
	for _, lost := range t.Displaced {
		if len(lost) > 0 {
			return true
		}
	}
	return false
}

// editsEndpoints reports whether the change does more to a pool than to add endpoints.
func (t *Transition) editsEndpoints(pool string) bool {
	for was := range endpointsIn(t.before, pool) {
		if is, ok := was.namesake(t.after); !ok || !samePlace(was, is) {
			return true
		}
	}
	return false
}

// movedPools returns the pools that have an endpoint in a region whose provider changes.
func movedPools(before, after *policy.State) (pools []string) {
	for _, name := range editedKeys(before.Regions, after.Regions) {
		was, is := before.Region(name), after.Region(name)
		if was == nil || is == nil || was.Provider == is.Provider {
			continue
		}

		for pool := range after.CoveredEndpoints(policy.Target{Kind: policy.TargetRegion, Name: name}) {
			pools = append(pools, pool.Name)
		}
	}
	return pools
}

// collect lists the endpoints of some pools that are new, edited or given to a service.
func (t *Transition) collect(pools []string) {
	slices.Sort(pools)
	for _, name := range slices.Compact(pools) {
		_, given := t.Displaced[name]
		for is := range endpointsIn(t.after, name) {
			was, existed := is.namesake(t.before)
			if existed && !given && samePlace(was, is) {
				continue
			}

			a := Arrival{Placed: is}
			if existed && sameServer(was.Endpoint, is.Endpoint) {
				a.Was = &was
			}
			t.Arrivals = append(t.Arrivals, a)
		}
	}
}

// findReplaced finds the endpoints that each arrival replaces, and the departures. edited lists the pools that may have lost some.
func (t *Transition) findReplaced(edited []string) {
	claimed := map[string]bool{}
	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for _, pool := range append([]string{a.Pool.Name}, t.Displaced[a.Pool.Name]...) {
			for old := range endpointsIn(t.before, pool) {
				if sameServer(old.Endpoint, a.Endpoint) && (pool != a.Pool.Name || (a.Was == nil && !old.staysIn(t.after))) {
					a.Replaces = append(a.Replaces, old)
					claimed[old.ID()] = true
				}
			}
		}
	}

	unplaced := map[server][]Placed{}
	for _, pool := range edited {
		for old := range endpointsIn(t.before, pool) {
			if claimed[old.ID()] || old.staysIn(t.after) {
				continue
			}

			t.Departures = append(t.Departures, old)
			for s := range serversOf(old.Endpoint) {
				unplaced[s] = append(unplaced[s], old)
			}
		}
	}

	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for s := range serversOf(a.Endpoint) {
			if a.Was == nil && a.Replaces == nil && len(unplaced[s]) <= maxUnplaced {
				a.Replaces = unplaced[s]
			}
		}
		for _, old := range a.Replaces {
			claimed[old.ID()] = true
		}
	}
	t.Departures = slices.DeleteFunc(t.Departures, func(old Placed) bool { return claimed[old.ID()] })
}

// findMovedInto returns, by target, the endpoints from before the change whose servers it brings under that target.
func (t *Transition) findMovedInto() map[string][]Placed {
	found := map[string][]Placed{}
	for _, a := range t.Arrivals {
		for _, old := range a.origins() {
			had := old.targets()
			for _, target := range a.targets() {
				if !slices.Contains(had, target) {
					found[target] = append(found[target], old)
				}
			}
		}
	}
	return found
}
