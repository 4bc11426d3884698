package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// serverName returns the name of the server behind an endpoint, or behind one of its addresses.
func serverName(servers wording.Servers, target string) string {
	endpoint, address := policy.SplitCheckID(target)
	server := servers.Of(endpoint)
	if !address.IsValid() {
		return server.Name
	}

	label := strings.TrimSuffix(server.Name, " ("+server.Address+")")
	if _, err := netip.ParseAddr(label); err == nil || server.Address == "" {
		return address.String()
	}
	return label + " (" + address.String() + ")"
}

// addressIn returns the address or hostname in the name of a server.
func addressIn(name string) string {
	return strings.TrimSuffix(name[strings.LastIndex(name, "(")+1:], ")")
}

// A machine is a server with all its failures in an incident.
type machine struct {
	name   string
	pools  map[string]bool // in which it failed
	partly bool            // it kept working in others
}

// findMachines sets the machine of each failed endpoint or address. The address of an endpoint that also failed as a
// whole does not count as a further machine.
func (a *account) findMachines() {
	type key struct{ region, address string }

	names := map[string]string{} // by target
	for _, f := range a.causes {
		if f.server == "" && isEndpoint(f.target) {
			f.lookUpServer(a.directory)
		}
		names[f.target] = f.server
	}

	known := map[key]*machine{}
	for _, f := range a.causes {
		name := f.server
		if policy.IsAddressCheck(f.target) {
			name = cmp.Or(names[withoutAddress(f.target)], name)
		}
		if name == "" {
			continue
		}

		k := key{f.Region, addressIn(name)}
		if known[k] == nil {
			known[k] = &machine{name: name, pools: map[string]bool{}, partly: true}
		}
		f.machine = known[k]
		f.machine.pools[poolName(f.target)] = true
		f.machine.partly = f.machine.partly && f.Partly
	}
}

// lookUpServer names the server of a failure that an older release recorded. Those took a replacement for a recovery.
func (f *failure) lookUpServer(d *directory) {
	endpoint := withoutAddress(f.target)
	then := d.at(endpoint, f.From)

	f.server = serverName(then, f.target)
	f.Recovered = f.Recovered && then.Of(endpoint).Address == d.at(endpoint, f.To).Of(endpoint).Address
}

// nameIn returns the machine's name, followed by some pools unless they are all that it has.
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

// machines is like servers, but has each machine once.
func (a *account) machines() []api.IncidentServer {
	return serversBy(a.causes, func(f *failure) *machine { return f.machine })
}

// serversBy returns one entry for all the failures of servers that have the same key.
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

// renderServer returns the failures of a server in their API form. It has recovered once all its targets have.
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
		s.Recovered = clockTime(max(nanos(s.Recovered), f.To))
	}
	return s
}
