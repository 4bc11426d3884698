package suggest

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

// Health is what a list of servers shows of an endpoint's health.
type Health struct {
	State, Why  string
	Controls    []string
	Unmonitored bool
}

// Servers groups the endpoints that pass a filter by address and region. health holds them by ID.
func Servers(s *policy.State, filter api.ListServersParams, health map[string]Health) ([]api.ServerSummary, error) {
	users := s.ServicesByPool()
	selects, err := parseFilter(s, filter, users)
	if err != nil {
		return nil, err
	}

	if filter.Brief {
		users = nil
	}

	type key struct {
		region, address string
		first           netip.Addr
	}

	groups, poolsAt := map[key]*api.ServerSummary{}, map[string][]string{}
	for name, o := range s.Pools.Refs {
		for _, e := range o.Spec.Endpoints {
			for _, host := range snapshot.EndpointAddresses(&e) {
				poolsAt[host] = append(poolsAt[host], name)
			}

			setAddresses(&e, slices.SortedFunc(slices.Values(e.Addrs()), netip.Addr.Compare))
			k := key{e.RegionOr(&o.Spec), addressOf(&e), cmp.Or(e.Addrs()...)}
			if k.address == "" || !selects(name, &e) {
				continue
			}

			if groups[k] == nil {
				groups[k] = &api.ServerSummary{Region: k.region, Address: k.address}
			}

			server := groups[k]
			server.Endpoints = append(server.Endpoints, policy.EndpointID(name, e.Name))
			if owner := cmp.Or(e.Owner, o.Spec.Owner); owner != nil {
				server.Owners = append(server.Owners, *owner)
			}
		}
	}

	order := func(a, b key) int {
		return cmp.Or(cmp.Compare(a.region, b.region), a.first.Compare(b.first), cmp.Compare(a.address, b.address))
	}

	list := []api.ServerSummary{}
	for _, k := range slices.SortedFunc(maps.Keys(groups), order) {
		server := groups[k]
		for host := range strings.SplitSeq(k.address, "+") {
			for _, pool := range poolsAt[host] {
				server.Services = append(server.Services, users[pool]...)
			}
		}

		server.Services, server.Owners = distinct(server.Services), distinct(server.Owners)
		addHealth(server, health)
		list = append(list, *server)
	}
	return list, nil
}

// parseFilter returns a function that reports whether an endpoint of a pool passes a filter.
func parseFilter(s *policy.State, filter api.ListServersParams, users map[string][]string) (func(string, *policy.Endpoint) bool, error) {
	server, err := parseServer(filter.Address)
	if err != nil && filter.Address != "" {
		return nil, apierr.Errorf(apierr.Invalid, "%v", err)
	}

	id, err := findService(s, filter.Service)
	if err != nil && filter.Service != "" {
		return nil, err
	}

	return func(pool string, e *policy.Endpoint) bool {
		_, used := slices.BinarySearch(users[pool], id)
		return (filter.Service == "" || used) && (filter.Address == "" || overlap(e, &server))
	}, nil
}

// addHealth sets a server's state from those of its endpoints, by the rule for a region. Unlike a region, a server
// is not up while a pool that probes it has no result.
func addHealth(server *api.ServerSummary, health map[string]Health) {
	var tally assess.Tally
	unmeasured := false
	poolsIn := map[string][]string{} // by state
	for _, id := range server.Endpoints {
		h := health[id]
		state := cmp.Or(h.State, "unknown")
		poolsIn[state] = append(poolsIn[state], policy.PoolOf(id))
		if state == "unknown" && !h.Unmonitored {
			unmeasured = true
		}

		tally.Add(&policy.EndpointHealth{State: state})
		server.Why = cmp.Or(server.Why, h.Why)
		server.Controls = append(server.Controls, h.Controls...)
	}

	server.State = api.EndpointState(tally.Region(false))
	if server.State == "up" && unmeasured {
		server.State = "unknown"
	}

	server.Controls = distinct(server.Controls)
	if len(poolsIn) == 1 {
		return
	}

	var parts []string
	for _, state := range sortedKeys(poolsIn) {
		if state != "up" {
			parts = append(parts, state+" in pool "+firstOf(poolsIn[state]))
		}
	}
	server.Why = strings.Join(parts, ", ")
}
