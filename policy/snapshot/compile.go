package snapshot

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Local is what only this node knows; it is outside State and its hash.
type Local struct {
	Geo        *geo.Table                 // nil: no client has a place
	Down       map[string]bool            // checks that this node holds to be down while it has no leader
	Passing    map[string]steer.Fallback  // how this node ranks checks that are down, in island mode
	Writers    map[string]steer.Writers   // what this node knows of primaries beyond the state, by pool
	Near       map[string]policy.Duration // how soon checks may change, of those that samples speak against (health.Near)
	Controls   []policy.Control           // in force on this node alone, beside those of the state
	Expired    []string                   // secondary zones, by key, that expired while this node had no leader
	Generation uint64                     // grows when anything in Local changes at the same index
}

// Compile makes a state ready for queries. It takes over from prev (which may
// be nil) whatever has not changed: geography is computed anew only when
// places or what is known of clients change, a service only when its own
// specification or a pool of its own does. A change of verdicts or of pools
// alone looks at nothing but what depends on them.
func Compile(prev *Snapshot, state *policy.State, local Local) (*Snapshot, error) {
	if prev == nil {
		prev = &Snapshot{State: policy.NewState()}
	}
	s, err := compileAs(prev, state, local, prev.folds)
	if errors.Is(err, errFolds) {
		s, err = compileAs(prev, state, local, !prev.folds)
	}
	if err == nil {
		s.hide(prev)
	}
	return s, err
}

func compileAs(prev *Snapshot, state *policy.State, local Local, folds bool) (*Snapshot, error) {
	state = state.WithControls(local.Controls).WithExpired(local.Expired)
	s := &Snapshot{
		Position: policy.Position{Epoch: state.Epoch, Index: state.Index, Generation: local.Generation},
		State:    state, local: local, folds: folds, trees: new(sync.Map),
	}
	s.domains = health.Domains(state, local.Down)
	s.own = controlled(state)
	if d, ok := s.since(prev); ok && folds == prev.folds {
		return s, s.update(prev, d)
	}
	s.world(prev)
	s.index = &index{pools: make(map[string]int32, state.Pools.Len()), services: make(map[string]int32, state.Services.Len())}
	pools := make([]*steer.Pool, 0, state.Pools.Len())
	s.maps, s.alike = map[string]*geography{}, map[likeness]*Service{}
	for name, o := range state.Pools.Refs {
		p := prev.lastPool(name).Renew(state, &o.Spec, s.answers(prev, &o.Spec), s.beside())
		s.index.pools[name] = int32(len(pools))
		pools = append(pools, p)
	}
	s.pools = NewList(len(pools), func(i int32) *steer.Pool { return pools[i] })
	for _, r := range state.Regions.All {
		s.index.entangled = s.index.entangled || r.Spec.Capacity != nil
	}
	s.placeServices()
	services := make([]*Service, 0, state.Services.Len())
	for id, o := range state.Services.Refs {
		var last *Service
		if i, ok := prev.place(id); ok {
			last = prev.Services.Last(i)
		}
		svc, err := s.service(prev, last, id, o)
		if err != nil {
			return nil, fmt.Errorf("service %s: %w", id, err)
		}
		services = append(services, svc)
	}
	if folds != (len(s.maps) > maxDivided) {
		return nil, errFolds
	}
	s.divide()
	s.Services = LaterList(len(services), func(i int32) *Service { return services[i] }, s.again)
	s.overlayZones(prev)
	s.alike = nil
	return s, nil
}

func (s *Snapshot) beside() steer.Beside {
	return steer.Beside{Down: s.local.Down, Passing: s.local.Passing, Writers: s.local.Writers, Near: s.local.Near, Domains: s.domains}
}

// index finds pools and services by name. It stands until the next whole compilation.
type index struct {
	pools, services map[string]int32
	entangled       bool // a pool may depend on others: they share a region's capacity
}

// controlled lists the services with controls of their own, by id; nil when there is none.
func controlled(s *policy.State) (own map[string]bool) {
	for _, c := range s.Controls.All {
		if t, err := policy.ParseTarget(c.Target); err == nil && t.Kind == "service" {
			if own == nil {
				own = map[string]bool{}
			}
			own[t.Name] = true
		}
	}
	return own
}

// poolsOf gives the pools as a service uses them: those of everybody, or where it has controls of
// its own such as are made for it alone. What they say of verdicts is the same, so that one of its own looks otherwise
// only when everybody's does.
func (s *Snapshot) poolsOf(old *Service, id string, spec *policy.Service) func(name string) *steer.Pool {
	if !s.own[id] {
		return s.pool
	}
	pools := map[string]*steer.Pool{}
	for name := range s.State.PoolsOf(spec) {
		o, ok := s.State.Pools.Get(name)
		if pools[name] != nil || !ok {
			continue
		}
		by := s.beside()
		by.Service = id
		p := steer.NewPool(s.State, &o.Spec, s.pool(name).Answers, by)
		if old != nil {
			if i := slices.IndexFunc(old.tree.Pools, p.Equal); i >= 0 {
				p = old.tree.Pools[i]
			}
		}
		pools[name] = p
	}
	return func(name string) *steer.Pool { return pools[name] }
}

func (s *Snapshot) pool(name string) *steer.Pool {
	if i, ok := s.poolPlace(name); ok {
		return s.pools.At(i)
	}
	return nil
}

// lastPool is a pool as it was last compiled, be it for a snapshot before.
func (s *Snapshot) lastPool(name string) *steer.Pool {
	if i, ok := s.poolPlace(name); ok {
		return s.pools.Last(i)
	}
	return nil
}

func (s *Snapshot) serviceByID(id string) *Service {
	if i, ok := s.place(id); ok {
		return s.Services.At(i)
	}
	return nil
}

// place is where a service is in Services.
func (s *Snapshot) place(id string) (i int32, ok bool) {
	if i, ok = s.moved[id]; !ok && s.index != nil {
		i, ok = s.index.services[id]
	}
	return i, ok && i != nowhere
}

// nowhere is the place of a service that was deleted.
const nowhere = -1

// poolPlace is where a pool is in pools.
func (s *Snapshot) poolPlace(name string) (i int32, ok bool) {
	if i, ok = s.newPools[name]; !ok && s.index != nil {
		i, ok = s.index.pools[name]
	}
	return i, ok
}

// world settles what is known of clients: the geographic data under the
// overrides of the document, and the measured round-trip times.
func (s *Snapshot) world(prev *Snapshot) {
	s.geo, s.census = prev.geo, prev.census
	if s.geo == nil || prev.local.Geo != s.local.Geo || prev.State.Places.Sum() != s.State.Places.Sum() {
		if s.geo = s.local.Geo; s.geo == nil {
			s.geo = geo.Nowhere()
		}
		if list := overrides(s.State); len(list) > 0 {
			s.geo = s.geo.Override(list)
		}
		s.census = new(census)
	}
	if s.rtt = prev.rtt; s.rtt == nil || s.rtt.sum != s.State.Latencies.Sum() {
		s.rtt = &latencies{sum: s.State.Latencies.Sum(), of: make(map[string][]policy.RTT, s.State.Latencies.Len())}
		for subject, l := range s.State.Latencies.All {
			s.rtt.of[subject] = l.Regions
		}
	}
}

func overrides(s *policy.State) (list []geo.Override) {
	for _, o := range s.Places.All {
		p := geo.Place{Country: o.Spec.Country, Continent: o.Spec.Continent, Subdivision: o.Spec.Subdivision, City: o.Spec.City}
		if lat, lon, ok := o.Spec.Place.Coordinates(); ok {
			p.Point, p.Located = geo.Point{Lat: lat, Lon: lon}, true
		}
		list = append(list, geo.Override{Prefix: o.Spec.CIDR, ASN: o.Spec.ASN, Place: p})
	}
	return list
}
