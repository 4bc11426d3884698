package snapshot

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/steer"
)

// Handed calls yield for each endpoint that the service may hand out to some
// client, with the largest TTL in seconds that it may hand out with it. All
// kinds of answers count, flattened names and CNAMEs too; where the name stands
// in a response makes no difference, because glue of static records carries the TTL decided here.
func (svc *Service) Handed(yield func(endpoint string, ttl uint32)) {
	for endpoint, ttl := range svc.handed() {
		yield(endpoint, ttl)
	}
}

func (svc *Service) handed() map[string]uint32 {
	most := append(make([]uint32, 0, fewSets), make([]uint32, len(svc.Sets))...) // TTL+1 of each set that some class gets
	for k := range svc.classes {
		for i := range svc.classes[k] {
			o := &svc.classes[k][i]
			for _, set := range o.sets {
				most[set] = max(most[set], min(o.ttl, svc.Sets[set].TTL)+1)
			}
			for _, c := range o.draw {
				if c.set >= 0 {
					most[c.set] = max(most[c.set], min(o.ttl, svc.Sets[c.set].TTL)+1)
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

// Departure is an endpoint that one snapshot hands out for services that are steered alike, and the next one does not, or
// with a lower TTL.
type Departure struct {
	Services []Place
	Endpoint string // "endpoint/web/a"
	TTL      uint32 // the largest it was handed out with
	Stays    bool   // it is still handed out, with a lower TTL
}

// Place is a service in a snapshot.
type Place struct {
	ID string // "www.example.com"
	At int32
}

// Left lists what left the answers from prev to s, at least one service for each. It looks at no service that both have the
// very same of, and once at those that are steered alike.
func (s *Snapshot) Left(prev *Snapshot) (list []Departure) {
	type step struct {
		was, is  *steer.Tree // what services are answered follows from it
		declared bool        // they are declared otherwise
	}
	groups := map[step][]Place{}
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
		groups[k] = append(groups[k], Place{old.ID, i})
	}
	if prev.index == s.index { // most of its services are in the same places
		for i := range prev.Services.Unlike(&s.Services) {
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
			now = svc.handed()
		}
		for endpoint, ttl := range first[k][0].handed() {
			left, stays := now[endpoint]
			if !stays || left < ttl {
				list = append(list, Departure{Services: groups[k], Endpoint: endpoint, TTL: ttl, Stays: stays})
			}
		}
	}
	return list
}

// fewSets is how many answer sets are quicker to look through than to remember.
const fewSets = 8

// names says whether any answer set of the service has one of the endpoints.
func (svc *Service) names(endpoints map[string]bool) bool {
	return slices.ContainsFunc(svc.Sets, func(a AnswerSet) bool {
		return slices.ContainsFunc(a.Endpoints, func(e string) bool { return endpoints[e] })
	})
}

// Serving calls yield for each service that hands out some of the endpoints now, with the largest TTL.
func (s *Snapshot) Serving(endpoints map[string]bool, yield func(at int32, service, endpoint string, ttl uint32)) {
	var pools []int32
	for id := range endpoints {
		pool, _, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
		if at, ok := s.poolPlace(pool); ok {
			pools = append(pools, at)
		}
	}
	slices.Sort(pools)
	alike := map[*steer.Tree]map[string]uint32{} // what services of a tree hand out of the endpoints
	for _, i := range s.usersOf(slices.Compact(pools)) {
		svc := s.Services.At(i)
		if len(svc.Sets) <= fewSets && !svc.names(endpoints) {
			continue
		}
		handed, ok := alike[svc.tree]
		if !ok {
			for endpoint, ttl := range svc.handed() {
				if endpoints[endpoint] {
					if handed == nil {
						handed = map[string]uint32{}
					}
					handed[endpoint] = ttl
				}
			}
			alike[svc.tree] = handed
		}
		for endpoint, ttl := range handed {
			yield(i, svc.ID, endpoint, ttl)
		}
	}
}

// Islanded says whether this node alone holds an endpoint to be down.
func (s *Snapshot) Islanded(pool, endpoint string) bool {
	for check := range s.local.Down {
		if id, _, _ := strings.Cut(check, "@"); id == pool+"/"+endpoint {
			return true
		}
	}
	return false
}
