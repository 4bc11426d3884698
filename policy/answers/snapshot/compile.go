package snapshot

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// Local holds the inputs that only this node has. They are not part of the State or its hash.
type Local struct {
	Geo        *geo.Table                // nil: no client has a place
	Down       map[string]bool           // checks that this node considers down in island mode
	Passing    map[string]steer.Fallback // this node's ranks for checks that are down, in island mode
	Writers    map[string]steer.Writers  // this node's own view of database primaries, by pool
	Near       map[string]units.Duration // time until each check with contradicting samples may change; see [health.TimeToChange]
	Controls   []policy.Control          // controls on this node only, in addition to the state's
	Expired    []string                  // secondary zones, by key, that expired while this node had no leader
	Generation uint64                    // increases when any other field changes at the same index

	DownSince  map[string]int64          // the state's clock when each check in Down failed
	Recovered  map[string]policy.Verdict // checks that a quorum has voted up while this node is behind
	Reach      map[string]policy.Reach   // of checks that are down, where this node's differs from the verdict's
	Overdue    []string                  // IDs of expired drains, which give way, and of simulated outages, which end
	Suspended  []string                  // IDs of drains that do not apply on this node
	Unsilenced bool                      // this node answers although a drill silences it, because it is cut off

	Frozen map[string]bool // endpoints, and checks of addresses, that too few vantages can probe; it changes no answer
}

// Compile builds the snapshot of a state. It reuses whatever has not changed since prev, which may be nil. Client
// classes are recomputed only when places or client data change, and a service only when its own configuration or one
// of its pools does. A change to verdicts or pools alone touches only the services that depend on them.
func Compile(prev *Snapshot, state *policy.State, local Local) (*Snapshot, error) {
	if prev == nil {
		prev = &Snapshot{State: policy.NewState()}
	}

	s, err := compileWith(prev, state, local, prev.folded)
	if errors.Is(err, errRefold) {
		s, err = compileWith(prev, state, local, !prev.folded)
	}
	if err == nil {
		s.hideConflicts(prev)
		s.copyWildcards(prev)
	}
	return s, err
}

// compileWith does the work of Compile with folded or divided classifiers. It returns errRefold if their number calls
// for the other mode.
func compileWith(prev *Snapshot, state *policy.State, local Local, folds bool) (*Snapshot, error) {
	state = local.Apply(state)
	s := &Snapshot{
		Position: policy.Position{Epoch: state.Epoch, Index: state.Index, Generation: local.Generation},
		State:    state, local: local, folded: folds, evaluatedByTree: new(sync.Map),
	}
	s.domains = health.DownDomains(state, local.Down)
	s.briefDomains = briefReasons(s.domains)
	s.hasOwnControls = servicesWithControls(state)

	if d, ok := s.deltaSince(prev); ok && folds == prev.folded {
		return s, s.update(prev, d)
	}

	if err := s.loadClientData(prev); err != nil {
		return nil, err
	}

	s.regionLoads = new(steer.RegionLoads)
	s.index = &nameIndex{pools: make(map[string]int32, state.Pools.Len()), services: make(map[string]int32, state.Services.Len())}
	pools := make([]*steer.Pool, 0, state.Pools.Len())
	s.classifiers, s.interned = map[string]*classifier{}, map[serviceKey]*Service{}

	for name, o := range state.Pools.Refs {
		p := prev.lastPool(name).Renew(state, &o.Spec, s.poolAnswers(prev, &o.Spec), s.poolInputs())
		s.index.pools[name] = int32(len(pools))
		pools = append(pools, p)
	}

	s.pools = NewList(len(pools), func(i int32) *steer.Pool { return pools[i] })
	for _, r := range state.Regions.All {
		s.index.sharedCapacity = s.index.sharedCapacity || r.Spec.Capacity != nil
	}

	s.indexServices()
	services := make([]*Service, 0, state.Services.Len())
	for id, o := range state.Services.Refs {
		var last *Service
		if i, ok := prev.serviceIndex(id); ok {
			last = prev.Services.Last(i)
		}
		svc, err := s.compileService(prev, last, id, o)
		if err != nil {
			return nil, fmt.Errorf("service %s: %w", id, err)
		}
		services = append(services, svc)
	}

	if folds != (len(s.classifiers) > MaxDivided) {
		return nil, errRefold
	}

	s.buildClassifiers()
	s.Services = NewLazyList(len(services), func(i int32) *Service { return services[i] }, s.refreshService)
	s.overlayZones(prev)
	s.interned = nil
	return s, nil
}

// poolInputs returns the inputs for resolving a pool that are not in the state.
func (s *Snapshot) poolInputs() steer.PoolInputs {
	return steer.PoolInputs{Down: s.local.Down, Passing: s.local.Passing, Writers: s.local.Writers, Near: s.local.Near, Domains: s.briefDomains, Loads: s.regionLoads}
}

// countsAsDown ends the reason that a pool holds for a member whose failure domain is down.
const countsAsDown = " counts as down"

// briefReasons returns the failure domains with reasons that lack the number of endpoints that are down. That changes with
// every verdict, and would have all of a domain's services evaluated again each time.
func briefReasons(domains map[string]string) map[string]string {
	brief := make(map[string]string, len(domains))
	for id := range domains {
		brief[id] = id + countsAsDown
	}
	return brief
}

// fullReason returns a member's reason, with the numbers that briefReasons leaves out.
func (s *Snapshot) fullReason(why string) string {
	return cmp.Or(s.domains[strings.TrimSuffix(why, countsAsDown)], why)
}

// nameIndex maps the names of pools and services to their list indexes. It is shared until the next full compilation.
type nameIndex struct {
	pools, services map[string]int32
	sharedCapacity  bool // some region has a capacity, so below feature.Shedding its pools depend on each other
}

// servicesWithControls returns the IDs of the services that a control targets directly, or nil if there are none.
func servicesWithControls(s *policy.State) (own map[string]bool) {
	for _, c := range s.Controls.All {
		if t, err := policy.ParseTarget(c.Target); err == nil && t.Kind == policy.TargetService {
			if own == nil {
				own = map[string]bool{}
			}
			own[t.Name] = true
		}
	}
	return own
}

// poolsOf returns a lookup function for a service's pools. These are the shared pools, unless the service has its own
// controls and gets private copies. The copies reflect the same verdicts, so a verdict changes a copy only if it
// changes the shared pool.
func (s *Snapshot) poolsOf(old *Service, id string, spec *policy.Service) func(name string) *steer.Pool {
	if !s.hasOwnControls[id] {
		return s.pool
	}

	pools := map[string]*steer.Pool{}
	for name := range s.State.PoolsOf(spec) {
		o, ok := s.State.Pools.Get(name)
		if pools[name] != nil || !ok {
			continue
		}

		by := s.poolInputs()
		by.Service = id
		p := steer.NewPool(s.State, &o.Spec, s.pool(name).Answers, by)
		if old != nil {
			if i := slices.IndexFunc(old.Pools(), p.Equal); i >= 0 {
				p = old.Pools()[i]
			}
		}
		pools[name] = p
	}

	return func(name string) *steer.Pool { return pools[name] }
}

// pool returns the named pool, or nil.
func (s *Snapshot) pool(name string) *steer.Pool {
	if i, ok := s.poolIndex(name); ok {
		return s.pools.At(i)
	}
	return nil
}

// lastPool returns the most recently built version of a pool, possibly from an earlier snapshot, or nil.
func (s *Snapshot) lastPool(name string) *steer.Pool {
	if i, ok := s.poolIndex(name); ok {
		return s.pools.Last(i)
	}
	return nil
}

// serviceByID returns a service, evaluating it if necessary, or nil.
func (s *Snapshot) serviceByID(id string) *Service {
	if i, ok := s.serviceIndex(id); ok {
		return s.Services.At(i)
	}
	return nil
}

// serviceIndex returns the index of a service in s.Services.
func (s *Snapshot) serviceIndex(id string) (i int32, ok bool) {
	if i, ok = s.moved[id]; !ok && s.index != nil {
		i, ok = s.index.services[id]
	}
	return i, ok && i != deletedIndex
}

// deletedIndex is the index of a service that was deleted.
const deletedIndex = -1

// poolIndex returns the index of a pool in s.pools.
func (s *Snapshot) poolIndex(name string) (i int32, ok bool) {
	if i, ok = s.newPools[name]; !ok && s.index != nil {
		i, ok = s.index.pools[name]
	}
	return i, ok
}

// loadClientData sets the geolocation table, with the configured overrides applied, and the measured round-trip times.
// It reuses those of prev if they are unchanged.
func (s *Snapshot) loadClientData(prev *Snapshot) (err error) {
	s.geo, s.census = prev.geo, prev.census
	if s.geo == nil || prev.local.Geo != s.local.Geo || !sameGeography(prev.State, s.State) {
		if s.geo, err = geoTable(s.local.Geo, s.State); err != nil {
			return err
		}
		if list := placeOverrides(s.State); len(list) > 0 {
			s.geo = s.geo.Override(list)
		}
		s.census = new(census)
	}

	s.rtt = prev.rtt
	if s.rtt == nil || s.rtt.sum != latenciesSum(s.State) || s.geo != prev.geo {
		s.rtt = newLatencies(s.State, s.geo)
	}
	return nil
}

// geoTable returns the form of a node's geolocation data that a state selects. t may be nil.
func geoTable(t *geo.Table, s *policy.State) (*geo.Table, error) {
	switch {
	case t == nil:
		return geo.EmptyTable(), nil
	case s.Geolocation() == policy.GeolocationSubdivisions:
		return t.WithSubdivisions()
	case s.Cluster.ID == "":
		return t, nil // the node has yet to learn which form its cluster uses
	}
	return t.WithCountries()
}

// sameGeography reports whether two states put every client in the same place.
func sameGeography(a, b *policy.State) bool {
	return a.Places.Sum() == b.Places.Sum() && a.Geolocation() == b.Geolocation() && a.Cluster.ID == b.Cluster.ID
}

// placeOverrides converts the configured places to geolocation overrides.
func placeOverrides(s *policy.State) (list []geo.Override) {
	for _, o := range s.Places.All {
		p := geo.Place{Country: o.Spec.Country, Continent: o.Spec.Continent, Subdivision: o.Spec.Subdivision, City: o.Spec.City}
		if lat, lon, ok := o.Spec.Place.Coordinates(); ok {
			p.Point, p.Located = geo.Point{Lat: lat, Lon: lon}, true
		}
		list = append(list, geo.Override{Prefix: o.Spec.CIDR, ASN: o.Spec.ASN, Place: p})
	}
	return list
}

// poolAnswers returns the records of each endpoint of a pool. It reuses those of prev if the state still holds the same
// endpoint slice and no endpoint is flattened, since flattened addresses depend on zones.
func (s *Snapshot) poolAnswers(prev *Snapshot, pool *policy.Pool) []steer.Answers {
	fixed := true
	for i := range pool.Endpoints {
		fixed = fixed && !pool.Endpoints[i].Flattens()
	}

	if old := prev.lastPool(pool.Name); old != nil && fixed {
		was, ok := prev.State.Pools.Get(pool.Name)
		if n := len(pool.Endpoints); ok && n > 0 && n == len(was.Spec.Endpoints) && &was.Spec.Endpoints[0] == &pool.Endpoints[0] {
			return old.Answers
		}
	}

	list := make([]steer.Answers, len(pool.Endpoints))
	for i := range list {
		list[i] = edition.Answers(s.State, &pool.Endpoints[i])
	}
	return list
}
