package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// EachServedEndpoint calls yield for each endpoint that the service may give to some client, with the largest TTL in seconds that
// it may have. All kinds of answer count, including flattened names and CNAMEs. The response section makes no
// difference, because additional records carry the TTL decided here too.
func (svc *Service) EachServedEndpoint(yield func(endpoint string, ttl uint32)) {
	for endpoint, ttl := range svc.servedTTLs() {
		yield(endpoint, ttl)
	}
}

// servedSets yields each answer set that some client may get, with its largest TTL.
func (svc *Service) servedSets(yield func(set *AnswerSet, ttl uint32) bool) {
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
				side.outcomes[k][i].eachPart(add)
			}
		}
	}

	for i, m := range most {
		if m > 0 && !yield(&svc.Sets[i], m-1) {
			return
		}
	}
}

// servedTTLs returns the largest TTL of each endpoint that the service may answer with.
func (svc *Service) servedTTLs() map[string]uint32 {
	found := map[string]uint32{}
	for set, ttl := range svc.servedSets {
		for _, e := range set.Endpoints {
			found[e] = max(found[e], ttl)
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

// DeparturesSince returns the departures between prev and s, each with at least one service.
func (s *Snapshot) DeparturesSince(prev *Snapshot) (list []Departure) {
	for _, c := range s.changedSince(prev) {
		var now map[string]uint32
		if c.is != nil {
			now = c.is.servedTTLs()
		}

		for endpoint, ttl := range c.was.servedTTLs() {
			left, stays := now[endpoint]
			if !stays || left < ttl {
				list = append(list, Departure{Services: c.services, Endpoint: endpoint, TTL: ttl, Stays: stays})
			}
		}
	}

	return list
}

// A serviceChange holds two versions of a group of identically steered services.
type serviceChange struct {
	services []ServiceRef
	was, is  *Service // the first of the group; is is nil if they were deleted
}

// changedSince returns the services of prev that s does not share.
func (s *Snapshot) changedSince(prev *Snapshot) (list []serviceChange) {
	type step struct {
		was, is  *steer.Tree // the tree determines the answers
		declared bool        // the service's configuration changed
	}

	groups := map[step]int{}
	compare := func(i int32, old, svc *Service) {
		k := step{was: old.tree}
		if svc != nil {
			k.is, k.declared = svc.tree, svc.spec.Rev != old.spec.Rev
		}
		if k.was == k.is {
			return
		}

		at, ok := groups[k]
		if !ok {
			at = len(list)
			groups[k] = at
			list = append(list, serviceChange{was: old, is: svc})
		}
		list[at].services = append(list[at].services, ServiceRef{old.ID, i})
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
	byTree := map[*steer.Tree]map[string]uint32{} // by tree: the TTLs of the requested endpoints that it serves
	for _, i := range s.usersOf(endpoints) {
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

// usersOf returns the indexes of the services that use the pools of some endpoints.
func (s *Snapshot) usersOf(endpoints map[string]bool) []int32 {
	var pools []int32
	for id := range endpoints {
		pool := policy.PoolOf(id)
		if at, ok := s.poolIndex(pool); ok {
			pools = append(pools, at)
		}
	}

	slices.Sort(pools)
	return s.dependentsOf(slices.Compact(pools))
}
