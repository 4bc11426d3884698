package renames

import (
	"iter"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// A Placed is an endpoint with its pool and its region, which may be nil.
type Placed struct {
	Region   *policy.Region
	Pool     *policy.Pool
	Endpoint *policy.Endpoint
}

func place(s *policy.State, pool *policy.Pool, i int) Placed {
	e := &pool.Endpoints[i]
	return Placed{s.Region(e.RegionOr(pool)), pool, e}
}

// ID returns the endpoint's ID.
func (p Placed) ID() string { return policy.EndpointID(p.Pool.Name, p.Endpoint.Name) }

// namesake returns the endpoint of s that has the same ID, if there is one.
func (p Placed) namesake(s *policy.State) (Placed, bool) {
	if o := s.Pools.Ref(p.Pool.Name); o != nil {
		if i := o.Spec.EndpointIndex(p.Endpoint.Name); i >= 0 {
			return place(s, &o.Spec, i), true
		}
	}
	return Placed{}, false
}

// staysIn reports whether the endpoint's ID stands for the same server in s.
func (p Placed) staysIn(s *policy.State) bool {
	other, ok := p.namesake(s)
	return ok && sameServer(p.Endpoint, other.Endpoint)
}

// A server identifies what an endpoint sends clients to, whatever its name. Only one field is set.
type server struct {
	address netip.Addr
	name    string // a hostname, or else the endpoint's records
}

// String returns the address or the name.
func (s server) String() string {
	if s.address.IsValid() {
		return s.address.String()
	}
	return s.name
}

// serversOf returns the identities of an endpoint. Resolved addresses are not among them, because unrelated hostnames
// share those.
func serversOf(e *policy.Endpoint) iter.Seq[server] {
	return func(yield func(server) bool) {
		addresses := e.Addrs()
		for _, a := range addresses {
			if !yield(server{address: a}) {
				return
			}
		}

		if e.Hostname != "" {
			yield(server{name: e.Hostname.String()})
		} else if len(addresses) == 0 {
			yield(server{name: recordsText(e)})
		}
	}
}

// recordsText returns an endpoint's records as text.
func recordsText(e *policy.Endpoint) string {
	var lines []string
	for _, typ := range slices.Sorted(maps.Keys(e.Records)) {
		lines = append(lines, typ+" "+strings.Join(e.Records[typ], " "))
	}
	return strings.Join(lines, "\n")
}

// sameServer reports whether two endpoints have an identity in common.
func sameServer(a, b *policy.Endpoint) bool {
	for one := range serversOf(a) {
		for other := range serversOf(b) {
			if one == other {
				return true
			}
		}
	}
	return false
}

// samePlace reports whether two endpoints with one ID have the same settings, monitors and targets.
func samePlace(a, b Placed) bool {
	sameMonitors := reflect.DeepEqual(a.Pool.MonitorsOf(a.Endpoint), b.Pool.MonitorsOf(b.Endpoint))
	return sameMonitors && reflect.DeepEqual(a.Endpoint, b.Endpoint) && slices.Equal(a.targets(), b.targets())
}

// targets returns the targets that cover the endpoint, apart from services.
func (p Placed) targets() []string {
	list := policy.TargetsOf(p.Region, p.Pool, p.Endpoint)
	for _, host := range p.hosts() {
		list = append(list, policy.TargetAddress+"/"+host)
	}
	return list
}

// hosts returns the endpoint's own addresses and hostname.
func (p Placed) hosts() (list []string) {
	for _, a := range p.Endpoint.Addrs() {
		list = append(list, a.String())
	}
	if p.Endpoint.Hostname != "" {
		list = append(list, p.Endpoint.Hostname.String())
	}
	return list
}

// endpointsIn iterates over the endpoints of a pool, if s has it.
func endpointsIn(s *policy.State, pool string) iter.Seq[Placed] {
	return func(yield func(Placed) bool) {
		o := s.Pools.Ref(pool)
		for i := 0; o != nil && i < len(o.Spec.Endpoints); i++ {
			if !yield(place(s, &o.Spec, i)) {
				return
			}
		}
	}
}

// endpointsUnder iterates over the endpoints of a target.
func endpointsUnder(s *policy.State, target string) iter.Seq[Placed] {
	return func(yield func(Placed) bool) {
		t, _ := policy.ParseTarget(target)
		for pool, e := range s.CoveredEndpoints(t) {
			if !yield(Placed{s.Region(e.RegionOr(pool)), pool, e}) {
				return
			}
		}
	}
}

// hasEndpoints reports whether a target covers any endpoint.
func hasEndpoints(s *policy.State, target string) bool {
	for range endpointsUnder(s, target) {
		return true
	}
	return false
}
