package web

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxListedNames limits the endpoints or services that a warning lists by name.
const maxListedNames = 5

// monitorWarnings warns of monitors in use that will send another probe. A preview cannot tell whether their endpoints
// pass it.
func monitorWarnings(before, after *policy.State) (list []string) {
	pools := map[string][]string{} // by changed monitor
	for _, name := range after.Monitors.Touched(before.Monitors) {
		was, is := before.Monitors.Ref(name), after.Monitors.Ref(name)
		if was != nil && is != nil && !sameProbe(was.Spec.WithDefaults(), is.Spec.WithDefaults()) {
			pools[name] = nil
		}
	}

	if len(pools) == 0 {
		return nil
	}

	for _, c := range after.Checks() {
		if known, changed := pools[c.Monitor.Name]; changed {
			pool, _, _ := strings.Cut(c.ID, "/")
			pools[c.Monitor.Name] = append(known, pool)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(pools)) {
		if services := servicesUsingPools(after, slices.Compact(pools[name])); len(services) > 0 {
			list = append(list, fmt.Sprintf("monitor %s will send a different probe, and servers that fail it leave the answers of %s; this preview assumes that their health stays the same, so make sure first that they pass it",
				name, formatNames(services, "service")))
		}
	}
	return list
}

// sameProbe reports whether two monitors send the same probe to the same target, and expect the same of it.
func sameProbe(a, b monitor.Monitor) bool {
	return a.Fingerprint() == b.Fingerprint() && reflect.DeepEqual(a.Target, b.Target)
}

// servicesUsingPools returns the services whose steering trees contain any of the pools.
func servicesUsingPools(s *policy.State, pools []string) (list []string) {
	for id, o := range s.Services.All {
		for pool := range s.PoolsOf(&o.Spec) {
			if slices.Contains(pools, pool) {
				list = append(list, id)
				break
			}
		}
	}
	return list
}

// formatNames formats names as "service a", "services a and b" or "services a, b, c and 4 more". It sorts names in
// place.
func formatNames(names []string, noun string) string {
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 1 {
		return noun + " " + names[0]
	}
	return noun + "s " + message.Series(names, maxListedNames)
}
