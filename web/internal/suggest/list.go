package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// Health is what a list of servers shows of an endpoint's health.
type Health struct {
	State, Why  string
	Controls    []string
	Unmonitored bool
}

// Servers lists the servers whose endpoints pass a filter. health holds the endpoints by ID.
func Servers(s *policy.State, filter api.ListServersParams, health map[string]Health) ([]api.ServerSummary, error) {
	users := s.ServicesByPool()
	rows, err := serverRows(s, filter, users)
	if err != nil {
		return nil, err
	}

	poolsAt := map[string][]string{} // by address or hostname
	if !filter.Brief {
		poolsAt = poolsByAddress(s)
	}

	list := make([]api.ServerSummary, len(rows))
	for i, row := range rows {
		item := api.ServerSummary{
			Name: row.server.Name, Region: row.server.Region, Addresses: row.hosts(), Endpoints: row.endpoints,
			Owners: distinct(row.owners),
		}
		item.Address = strings.Join(item.Addresses, "+")

		var pools []string
		for _, host := range item.Addresses {
			pools = append(pools, poolsAt[host]...)
		}
		if item.Address == "" && !filter.Brief {
			pools = []string{policy.PoolOf(row.endpoints[0])}
		}

		for _, pool := range distinct(pools) {
			item.Services = append(item.Services, users[pool]...)
		}
		item.Services = distinct(item.Services)

		addHealth(&item, health)
		list[i] = item
	}
	return list, nil
}

// A serverRow is a server in a list, or the part of one whose endpoints have the same addresses.
type serverRow struct {
	server    *wording.Server
	addrs     []netip.Addr // sorted and distinct; empty if it has a hostname or only records
	endpoints []string
	owners    []string
	wanted    bool // one of its endpoints has the address that was asked for
}

// hosts returns the row's addresses or its hostname.
func (r *serverRow) hosts() (list []string) {
	for _, a := range r.addrs {
		list = append(list, a.String())
	}
	if list == nil && r.server.Address != "" {
		return []string{r.server.Address}
	}
	return list
}

// add adds an endpoint of a pool to the row.
func (r *serverRow) add(pool *policy.Pool, e *policy.Endpoint) {
	r.endpoints = append(r.endpoints, policy.EndpointID(pool.Name, e.Name))
	r.addrs = append(r.addrs, e.Addrs()...)
	slices.SortFunc(r.addrs, netip.Addr.Compare)
	r.addrs = slices.Compact(r.addrs)

	if owner := cmp.Or(e.Owner, pool.Owner); owner != nil {
		r.owners = append(r.owners, *owner)
	}
}

// compareRows orders rows by region, and then by address. Hostnames come before addresses.
func compareRows(a, b *serverRow) int {
	return cmp.Or(
		cmp.Compare(a.server.Region, b.server.Region),
		slices.CompareFunc(a.addrs, b.addrs, netip.Addr.Compare),
		cmp.Compare(a.server.Address, b.server.Address),
		cmp.Compare(a.server.Name, b.server.Name),
	)
}

// serverRows returns the sorted rows that pass a filter. users holds the services of each pool.
func serverRows(s *policy.State, filter api.ListServersParams, users map[string][]string) ([]*serverRow, error) {
	asked, err := parseServer(filter.Address)
	if err != nil && filter.Address != "" {
		return nil, apierr.Errorf(apierr.Invalid, "%v", err)
	}

	service, err := findService(s, filter.Service)
	if err != nil && filter.Service != "" {
		return nil, err
	}

	type key struct {
		server    *wording.Server
		addresses string // "" in a merged list
	}

	merged := filter.Merged != nil && *filter.Merged
	servers := wording.ServersOf(s)
	rows := map[key]*serverRow{}
	for name, o := range s.Pools.Refs {
		if _, used := slices.BinarySearch(users[name], service); !used && filter.Service != "" {
			continue
		}

		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			k := key{server: servers.Of(policy.EndpointID(name, e.Name))}
			wanted := filter.Address == "" || overlap(e, &asked)
			if !merged {
				if !wanted || k.server.Address == "" {
					continue
				}
				k.addresses = fmt.Sprint(slices.SortedFunc(slices.Values(e.Addrs()), netip.Addr.Compare))
			}

			if rows[k] == nil {
				rows[k] = &serverRow{server: k.server}
			}

			rows[k].add(&o.Spec, e)
			rows[k].wanted = rows[k].wanted || wanted
		}
	}

	maps.DeleteFunc(rows, func(_ key, r *serverRow) bool { return !r.wanted })
	return slices.SortedFunc(maps.Values(rows), compareRows), nil
}

// poolsByAddress returns the pools that have each address or hostname.
func poolsByAddress(s *policy.State) map[string][]string {
	pools := map[string][]string{}
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			for _, host := range snapshot.EndpointAddresses(&o.Spec.Endpoints[i]) {
				pools[host] = append(pools[host], name)
			}
		}
	}
	return pools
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
