package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// A serverRef says which server was behind a target. The zero serverRef stands for none.
type serverRef struct {
	name    string // such as "big (192.0.2.1)"
	address string // its address or hostname, or its name if it has only records
}

// serverOf returns the server behind an endpoint. For one of an endpoint's addresses, it has that address in place of
// the endpoint's.
func serverOf(servers wording.Servers, target string) serverRef {
	endpoint, address := policy.SplitCheckID(target)
	server := servers.Of(endpoint)
	if !address.IsValid() {
		return serverRef{server.Name, cmp.Or(server.Address, server.Name)}
	}

	one := serverRef{address.String(), address.String()}
	label := cmp.Or(server.Label, server.Address)
	if _, err := netip.ParseAddr(label); err != nil && label != "" {
		one.name = label + " (" + one.address + ")"
	}
	return one
}

// server returns the server that the period recorded for a target.
func (p *period) server(target string) serverRef {
	name := p.Servers[target]
	return serverRef{name, cmp.Or(p.Addresses[target], legacyAddress(name))}
}

// A machine is a server that failed in an incident. It may be an endpoint of several pools, and is still named only
// once.
type machine struct {
	name   string
	pools  map[string]bool // the pools in which it failed
	partly bool            // it kept working in other pools
}

// findMachines sets the machine of each failed endpoint or address. Failures with the same region and address share a
// machine. An address of an endpoint that also failed as a whole belongs to the endpoint's machine.
func (a *account) findMachines() {
	type key struct{ region, address string }

	servers := map[string]serverRef{} // by target
	for _, f := range a.causes {
		if f.server.name == "" && policy.IsEndpointID(f.target) {
			f.lookUpServer(a.directory)
		}
		servers[f.target] = f.server
	}

	known := map[key]*machine{}
	for _, f := range a.causes {
		server := f.server
		if policy.IsAddressCheck(f.target) {
			server = cmp.Or(servers[withoutAddress(f.target)], server)
		}
		if server.name == "" {
			continue
		}

		k := key{f.Region, server.address}
		if known[k] == nil {
			known[k] = &machine{name: server.name, pools: map[string]bool{}, partly: true}
		}
		f.machine = known[k]
		f.machine.pools[poolName(f.target)] = true
		f.machine.partly = f.machine.partly && f.Partly
	}
}

// lookUpServer finds the server for a failure that an older release recorded without it. Older releases
// also took the replacement of a server for a recovery, which lookUpServer corrects.
func (f *failure) lookUpServer(d *directory) {
	endpoint := withoutAddress(f.target)
	then := d.at(endpoint, f.From)

	f.server = serverOf(then, f.target)
	f.Recovered = f.Recovered && then.Of(endpoint).Address == d.at(endpoint, f.To).Of(endpoint).Address
}

// nameIn returns the machine's name for a sentence about some of its pools. It names or counts those pools, unless they
// are all the pools that the machine is in.
func (m *machine) nameIn(pools map[string]bool) string {
	switch {
	case !m.partly && len(pools) == len(m.pools):
		return m.name
	case len(pools) == 1:
		return m.name + " in pool " + join(slices.Collect(maps.Keys(pools)))
	}
	return fmt.Sprintf("%s in %d of its pools", m.name, len(pools))
}

// servers returns the endpoints that failed, in order of time.
func (a *account) servers() []api.IncidentServer {
	return serversBy(a.causes, func(f *failure) string { return f.target })
}

// machines is like servers, but has one item for each machine instead of each endpoint.
func (a *account) machines() []api.IncidentServer {
	return serversBy(a.causes, func(f *failure) *machine { return f.machine })
}

// serversBy returns one item for each key, which sums up the failures with that key. It leaves out failures that are
// not of servers.
func serversBy[K comparable](failures []*failure, keyOf func(*failure) K) (list []api.IncidentServer) {
	var keys []K
	groups := map[K][]*failure{}
	for _, f := range failures {
		if f.machine == nil {
			continue
		}

		k := keyOf(f)
		if groups[k] == nil {
			keys = append(keys, k)
		}
		groups[k] = append(groups[k], f)
	}

	for _, k := range keys {
		list = append(list, renderServer(groups[k]))
	}
	return list
}

// renderServer sums up the failures of one server in their API form. The server counts as recovered only if the latest
// failure of each of its targets ended in a recovery.
func renderServer(failures []*failure) api.IncidentServer {
	first := failures[0]
	endpoint, address := policy.SplitCheckID(first.target)
	s := api.IncidentServer{
		Endpoint: endpoint, Name: first.machine.nameIn(first.machine.pools), Region: first.Region,
		Condition: string(first.Code), Began: clockTime(first.Since),
	}
	if address.IsValid() {
		s.Address = address.String()
	}

	counts := map[string]int{}
	latest := map[string]*failure{}
	for _, f := range failures {
		counts[f.target]++
		latest[f.target] = f
		s.Failures = max(s.Failures, counts[f.target])
		s.Error = cmp.Or(s.Error, f.Why)
	}

	for _, f := range latest {
		if !f.Recovered {
			s.Recovered = time.Time{}
			break
		}
		s.Recovered = clockTime(max(units.Nanos(s.Recovered), f.To))
	}
	return s
}
