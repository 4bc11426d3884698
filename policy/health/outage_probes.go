package health

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// checksElsewhere returns the IDs of the checks in the simulated outages that probe a machine outside those. A real
// outage would leave them passing.
func checksElsewhere(s *policy.State) map[string]bool {
	type covered struct {
		pool *policy.Pool
		e    *policy.Endpoint
	}

	var list []covered
	lost := map[netip.Addr]bool{}
	for _, c := range s.SimulatedOutages() {
		t, _ := policy.ParseTarget(c.Target)
		for pool, e := range s.CoveredEndpoints(t) {
			list = append(list, covered{pool, e})
			for _, a := range knownAddresses(s, e) {
				lost[a] = true
			}
		}
	}

	served := sync.OnceValue(func() map[netip.Addr]bool { return endpointAddresses(s) })
	found := map[string]bool{}
	for _, c := range list {
		names, _ := c.pool.MonitorsOf(c.e).Names()
		for _, name := range names {
			o, _ := s.Monitors.Get(name)
			host, err := netip.ParseAddr(c.e.ProbeHost(&o.Spec))
			if err != nil || lost[host] {
				continue
			}

			isTarget := o.Spec.Target != nil && o.Spec.Target.Address.IsValid()
			if isTarget || served()[host] || !standsFor(host, knownAddresses(s, c.e)) {
				found[policy.CheckID(c.pool, c.e, name)] = true
			}
		}
	}
	return found
}

// standsFor reports whether an endpoint's probe address counts as the machine with the given addresses: it is the only
// one known, or the private address of a public server.
func standsFor(probed netip.Addr, addresses []netip.Addr) bool {
	private := func(a netip.Addr) bool { return a.IsPrivate() || a.IsLoopback() }
	return len(addresses) == 0 || (private(probed) && !slices.ContainsFunc(addresses, private))
}

// knownAddresses returns an endpoint's addresses, which may be those of its flattened hostname.
func knownAddresses(s *policy.State, e *policy.Endpoint) []netip.Addr {
	if !e.Flattens() {
		return e.Addrs()
	}

	var list []netip.Addr
	sets, _ := s.Flatten(e.Hostname) // an error leaves them empty
	for _, data := range slices.Concat(sets[0].Data, sets[1].Data) {
		a, _ := netip.AddrFromSlice(data)
		list = append(list, a)
	}
	return list
}

// endpointAddresses returns the addresses of all endpoints.
func endpointAddresses(s *policy.State) map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			for _, a := range knownAddresses(s, &o.Spec.Endpoints[i]) {
				all[a] = true
			}
		}
	}
	return all
}
