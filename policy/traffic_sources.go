package policy

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// KnownSources iterates over the access logs and loads that have reported and have not been forgotten. Below
// feature.Evidence, those are only the loads that have not expired.
func (s *State) KnownSources(yield func(feed.Source) bool) {
	for _, l := range s.Loads.All {
		if !yield(feed.Source{Target: l.Target, Load: true, At: l.At}) {
			return
		}
	}

	for _, source := range s.Sources.All {
		if !source.Sidecar && !yield(source) {
			return
		}
	}
}

// KnownSource returns the source with the given ID, if it is a sidecar or among [State.KnownSources].
func (s *State) KnownSource(id string) (feed.Source, bool) {
	if target, ok := strings.CutPrefix(id, "load/"); ok {
		if l, ok := s.Loads.Get(target); ok {
			return feed.Source{Target: target, Load: true, At: l.At}, true
		}
	}
	return s.Sources.Get(id)
}

// EndpointsByName returns the IDs of the endpoints, by each of their [State.ObservableNames].
func (s *State) EndpointsByName() map[string][]string {
	ids := map[string][]string{}
	for pool, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := EndpointID(pool, e.Name)
			ids[id] = []string{id}
			for _, name := range e.destinations() {
				ids[name] = append(ids[name], id)
			}
		}
	}

	return ids
}

// destinations returns the endpoint's addresses and its host name as text.
func (e *Endpoint) destinations() (names []string) {
	for _, a := range e.Addrs() {
		names = append(names, a.String())
	}
	if e.Hostname != "" {
		names = append(names, e.Hostname.String())
	}
	return names
}
