package snapshot

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/steer"
)

// EachServedEndpoint calls yield for each endpoint that the service may give to some client, with the largest TTL in seconds that
// it may have. All kinds of answer count, including flattened names and CNAMEs. The response section makes no
// difference, because additional records carry the TTL decided here too.
func (svc *Service) EachServedEndpoint(yield func(endpoint string, ttl uint32)) {
	for endpoint, ttl := range svc.servedTTLs() {
		yield(endpoint, ttl)
	}
}

// servedTTLs returns the largest TTL of each endpoint that the service may answer with.
func (svc *Service) servedTTLs() map[string]uint32 {
	most := append(make([]uint32, 0, fewSets), make([]uint32, len(svc.Sets))...) // TTL+1 of each set that some class gets
	add := func(o *outcome) {
		for _, set := range o.sets {
			most[set] = max(most[set], min(o.ttl, svc.Sets[set].TTL)+1)
		}
		for _, c := range o.choices {
			if c.set >= 0 {
				most[c.set] = max(most[c.set], min(o.ttl, svc.Sets[c.set].TTL)+1)
			}
		}
	}

	for side := range svc.sides {
		for k := range side.outcomes {
			for i := range side.outcomes[k] {
				if o := &side.outcomes[k][i]; o.division == nil {
					add(o)
				} else {
					for j := range o.division.outcomes {
						add(&o.division.outcomes[j])
					}
				}
			}
		}
	}

	found := map[string]uint32{}
	for i, m := range most {
		if m == 0 {
			continue
		}
		for _, e := range svc.Sets[i].Endpoints {
			if ttl, ok := found[e]; !ok || m-1 > ttl {
				found[e] = m - 1
			}
		}
	}

	return found
}

// Departure describes an endpoint that leaves the answers of a group of identically steered services between two
// snapshots, or stays with a lower TTL.
type Departure struct {
	Services []ServiceRef
	Endpoint string // "endpoint/web/a"
	TTL      uint32 // the largest TTL that it was served with
	Stays    bool   // it is still served, with a lower TTL
}

// ServiceRef identifies a service by its ID and its index in [Snapshot.Services].
type ServiceRef struct {
	ID string // "www.example.com"
	At int32
}

// DeparturesSince returns the departures between prev and s, each with at least one service. It skips services that both snapshots
// share, and compares identically steered services only once.
func (s *Snapshot) DeparturesSince(prev *Snapshot) (list []Departure) {
	type step struct {
		was, is  *steer.Tree // the tree determines the answers
		declared bool        // the service's configuration changed
	}
	groups := map[step][]ServiceRef{}
	first := map[step][2]*Service{}
	var order []step
	compare := func(i int32, old, svc *Service) {
		if old == svc {
			return
		}

		k := step{was: old.tree}
		if svc != nil {
			k.is, k.declared = svc.tree, svc.spec.Rev != old.spec.Rev
		}
		if k.was == k.is {
			return
		}
		if groups[k] == nil {
			order, first[k] = append(order, k), [2]*Service{old, svc}
		}
		groups[k] = append(groups[k], ServiceRef{old.ID, i})
	}

	if prev.index == s.index { // most services have the same index in both
		for i := range prev.Services.Diff(&s.Services) {
			if old := prev.Services.At(i); int(i) < s.Services.Len() && s.Services.Last(i).ID == old.ID {
				compare(i, old, s.Services.At(i))
			} else {
				compare(i, old, s.serviceByID(old.ID))
			}
		}
	} else {
		for i, old := range prev.Services.All() {
			compare(int32(i), old, s.serviceByID(old.ID))
		}
	}

	for _, k := range order {
		var now map[string]uint32
		if svc := first[k][1]; svc != nil {
			now = svc.servedTTLs()
		}

		for endpoint, ttl := range first[k][0].servedTTLs() {
			left, stays := now[endpoint]
			if !stays || left < ttl {
				list = append(list, Departure{Services: groups[k], Endpoint: endpoint, TTL: ttl, Stays: stays})
			}
		}
	}

	return list
}

// fewSets is the number of answer sets up to which scanning them is cheaper than caching the result.
const fewSets = 8

// hasAnyEndpoint reports whether any answer set of the service contains one of the endpoints.
func (svc *Service) hasAnyEndpoint(endpoints map[string]bool) bool {
	return slices.ContainsFunc(svc.Sets, func(a AnswerSet) bool {
		return slices.ContainsFunc(a.Endpoints, func(e string) bool { return endpoints[e] })
	})
}

// EachServing calls yield for each service and each of the endpoints that it currently answers with, passing the largest
// TTL.
func (s *Snapshot) EachServing(endpoints map[string]bool, yield func(at int32, service, endpoint string, ttl uint32)) {
	var pools []int32
	for id := range endpoints {
		pool, _, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
		if at, ok := s.poolIndex(pool); ok {
			pools = append(pools, at)
		}
	}

	slices.Sort(pools)
	byTree := map[*steer.Tree]map[string]uint32{} // by tree: the TTLs of the requested endpoints that it serves
	for _, i := range s.dependentsOf(slices.Compact(pools)) {
		svc := s.Services.At(i)
		if len(svc.Sets) <= fewSets && !svc.hasAnyEndpoint(endpoints) {
			continue
		}

		served, ok := byTree[svc.tree]
		if !ok {
			for endpoint, ttl := range svc.servedTTLs() {
				if endpoints[endpoint] {
					if served == nil {
						served = map[string]uint32{}
					}
					served[endpoint] = ttl
				}
			}
			byTree[svc.tree] = served
		}

		for endpoint, ttl := range served {
			yield(i, svc.ID, endpoint, ttl)
		}
	}
}
