package change

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// ProbeNameWarnings warns of the pools that a change makes probe for another service's name. "{service}" in a monitor
// is the first service by name that uses the pool, so one service can take a pool away from another.
func ProbeNameWarnings(before, after *policy.State) (list []string) {
	if before.Services.Sum() == after.Services.Sum() && before.Templates.Sum() == after.Templates.Sum() {
		return nil
	}

	monitors := map[string]string{} // by pool whose services may have changed: a monitor with the placeholder
	for _, name := range poolsOfChangedServices(before, after) {
		if o := after.Pools.Ref(name); o != nil && before.Pools.Has(name) { // a new pool would cost a scan of all services
			if m := monitorNamingService(after, &o.Spec); m != "" {
				monitors[name] = m
			}
		}
	}

	was, is := firstServices(before, monitors), firstServices(after, monitors)
	for _, pool := range slices.Sorted(maps.Keys(was)) {
		if is[pool] != "" && is[pool] != was[pool] && len(list) < maxProblems {
			list = append(list, fmt.Sprintf(`pool %[1]s will be probed as %[2]s instead of %[3]s, because "{service}" in monitor %[4]s is the pool's first service by name. `+
				`If its servers do not answer for %[2]s, every service loses the pool; to prevent that, put a literal name in the monitor`, pool, is[pool], was[pool], monitors[pool]))
		}
	}
	return list
}

// poolsOfChangedServices returns the pools that may have gained or lost a service between two states.
func poolsOfChangedServices(before, after *policy.State) []string {
	if before.Templates.Sum() != after.Templates.Sum() {
		return slices.Collect(maps.Keys(poolsInUse(after)))
	}

	pools := map[string]bool{}
	for _, id := range after.Services.Touched(before.Services) {
		for _, s := range []*policy.State{before, after} {
			if o := s.Services.Ref(id); o != nil {
				for pool := range s.PoolsOf(&o.Spec) {
					pools[pool] = true
				}
			}
		}
	}
	return slices.Collect(maps.Keys(pools))
}

// monitorNamingService returns the first of a pool's monitors that has the placeholder "{service}", or "".
func monitorNamingService(s *policy.State, pool *policy.Pool) string {
	var seen []string
	for i := range pool.Endpoints {
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		for _, name := range names {
			if slices.Contains(seen, name) {
				continue
			}

			seen = append(seen, name)
			if o := s.Monitors.Ref(name); o != nil && strings.Contains(o.Spec.Fingerprint(), "{service}") {
				return name
			}
		}
	}
	return ""
}

// firstServices returns the first service by name that uses each of the pools. Unused pools are left out.
func firstServices(s *policy.State, pools map[string]string) map[string]string {
	first := map[string]string{}
	for id, o := range s.Services.Refs {
		if len(first) == len(pools) {
			break
		}
		for pool := range s.PoolsOf(&o.Spec) {
			if pools[pool] != "" && first[pool] == "" {
				first[pool] = id
			}
		}
	}
	return first
}
