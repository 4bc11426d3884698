package policy

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxNamedTwins limits the endpoints that [Twins.String] names.
const maxNamedTwins = 20

// Twins describes the endpoints outside a drain that have the address or host name of one inside it.
type Twins struct {
	InUse   []string          // the sorted IDs of those that a service uses, and that are not drained
	Drained map[string]string // by ID, for those that are drained: the ID of the control
}

// String names the twins that are in use.
func (t Twins) String() string {
	return "the same address is still served through " + message.List(t.InUse, maxNamedTwins)
}

// HostsOf returns, by ID, the addresses and the host name of each of some endpoints, as text. A flattened endpoint has
// both. Endpoints that do not exist are left out.
func (s *State) HostsOf(endpoints []string) map[string][]string {
	wanted, pools := make(map[string]bool, len(endpoints)), map[string]bool{}
	for _, id := range endpoints {
		pool := PoolOf(id)
		wanted[id], pools[pool] = true, true
	}

	hosts := make(map[string][]string, len(endpoints))
	for name := range pools {
		for pool, e := range s.CoveredEndpoints(Target{Kind: TargetPool, Name: name}) {
			id := EndpointID(pool.Name, e.Name)
			if !wanted[id] {
				continue
			}

			for _, address := range s.ResolvedAddrs(e) {
				hosts[id] = append(hosts[id], address.String())
			}
			if e.Hostname != "" {
				hosts[id] = append(hosts[id], e.Hostname.String())
			}
		}
	}
	return hosts
}

// TwinsOf returns the twins of the endpoints with the given IDs. byName is the result of [State.EndpointsByHost].
func (s *State) TwinsOf(endpoints []string, byName map[string][]string) Twins {
	return s.TwinsWith(endpoints, nil, byName)
}

// TwinsWith is like TwinsOf, but also returns the other endpoints that have one of some further addresses or hostnames.
func (s *State) TwinsWith(endpoints, further []string, byName map[string][]string) Twins {
	names := map[string]bool{}
	for _, name := range further {
		names[name] = true
	}
	for _, hosts := range s.HostsOf(endpoints) {
		for _, name := range hosts {
			names[name] = true
		}
	}

	others := map[string]bool{}
	for name := range names {
		for _, id := range byName[name] {
			others[id] = true
		}
	}
	for _, id := range endpoints {
		delete(others, id)
	}

	if len(others) == 0 {
		return Twins{}
	}

	used := map[string]bool{}
	for _, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			used[pool] = true
		}
	}

	found := Twins{Drained: map[string]string{}}
	effects := s.ActiveControls("")
	for _, id := range slices.Sorted(maps.Keys(others)) {
		for pool, e := range s.EndpointsNamed(id) {
			if control := effects.EffectOn(pool, e).Drained; control != "" {
				found.Drained[id] = control
			} else if used[pool.Name] {
				found.InUse = append(found.InUse, id)
			}
		}
	}

	return found
}

// EndpointsByHost is like [State.EndpointsByName], but also lists each flattened endpoint under its current addresses.
func (s *State) EndpointsByHost() map[string][]string {
	ids := s.EndpointsByName()
	for pool, o := range s.FlatteningPools {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if !e.Flattens() {
				continue
			}

			for _, address := range s.ResolvedAddrs(e) {
				ids[address.String()] = append(ids[address.String()], EndpointID(pool, e.Name))
			}
		}
	}
	return ids
}
