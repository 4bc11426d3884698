package delegation

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// entryKeys returns the sorted keys of the zones and hosts of the services that match, whether or not they lead here.
func entryKeys(s *policy.State, match func(id string) bool) []string {
	keys, pools := map[string]bool{}, map[string]bool{}
	for id, o := range s.Services.Refs {
		if !match(id) {
			continue
		}

		for _, n := range o.Spec.Owners() {
			if z := s.ZoneFor(n); z != nil {
				keys[policy.ZoneEntry+z.Name.String()] = true
			}
		}
		for pool := range s.PoolsOf(&o.Spec) {
			pools[pool] = true
		}
	}

	for pool := range pools {
		for _, host := range poolHosts(s, pool) {
			if !s.Services.Has(host) { // a service's own name depends only on its zone
				keys[policy.HostEntry+host] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(keys))
}

// poolHosts returns the hosts that the monitors of a pool and its endpoints ask for.
func poolHosts(s *policy.State, name string) (hosts []string) {
	pool, _ := s.Pools.Get(name)
	monitors, _ := pool.Spec.MonitorsOf(new(policy.Endpoint)).Names()
	monitors = slices.Clone(monitors)
	for i := range pool.Spec.Endpoints {
		names, _ := pool.Spec.MonitorsOf(&pool.Spec.Endpoints[i]).Names()
		monitors = append(monitors, names...)
	}

	slices.Sort(monitors)
	for _, name := range slices.Compact(monitors) {
		o, _ := s.Monitors.Get(name)
		if host := o.Spec.AskedName(); host != "" {
			hosts = append(hosts, host.String())
		}
	}
	return hosts
}

// poolsOf returns the pools of the service with an ID, or none if there is no such service.
func poolsOf(s *policy.State, id string) []string {
	if o := s.Services.Ref(id); o != nil {
		return slices.Collect(s.PoolsOf(&o.Spec))
	}
	return nil
}

// hasHost reports whether one of a service's monitors asks for a host.
func hasHost(s *policy.State, id, host string) bool {
	return slices.ContainsFunc(poolsOf(s, id), func(pool string) bool { return slices.Contains(poolHosts(s, pool), host) })
}

// leadsToService reports whether a service has an endpoint whose hostname is that of another service.
func leadsToService(s *policy.State, id string) bool {
	return slices.ContainsFunc(poolsOf(s, id), func(name string) bool {
		pool, _ := s.Pools.Get(name)
		return slices.ContainsFunc(pool.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Hostname != "" && serviceFor(s, e.Hostname.String()) != "" })
	})
}

// serviceFor returns the ID of the service that answers for a name, also as a wildcard, or "" if there is none.
func serviceFor(s *policy.State, name string) string {
	n, err := dnszone.ParseName(name)
	if err != nil {
		return ""
	}

	z := s.ZoneFor(n)
	if z == nil {
		return ""
	}

	owners := []dnszone.Name{n}
	for ; n != z.Name && z.Owner(n) == nil; n = n.Parent() {
		if wildcard, err := dnszone.ParseName("*." + n.Parent().String()); err == nil {
			owners = append(owners, wildcard)
		}
	}

	steered := s.SteeredBy(owners...)
	for _, owner := range owners {
		if id := steered[owner]; id != "" {
			return id
		}
	}
	return ""
}

// unusedKeys returns the keys of the recorded entry points that their services no longer have. keys is the result of
// entryKeys for all services.
func unusedKeys(s *policy.State, keys []string) (unused []string) {
	for key, p := range s.EntryPoints.Refs {
		_, listed := slices.BinarySearch(keys, key)
		host, isHost := strings.CutPrefix(key, policy.HostEntry)
		if !listed || (isHost && !hasHost(s, p.Service, host)) {
			unused = append(unused, key)
		}
	}
	return unused
}
