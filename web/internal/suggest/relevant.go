package suggest

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RelevantWarnings removes from a snapshot's warnings those about services that a change neither affects nor names in
// its document. Such a warning begins with its subject, as in "service www.example.com: ".
func RelevantWarnings(warnings []string, before, after *policy.State, named []policy.Service) []string {
	if len(warnings) == 0 || mayAffectAll(before, after) {
		return warnings
	}

	services, pools := map[string]bool{}, map[string]bool{}
	mark(services, changedNames(before, after, "service"))
	mark(pools, changedPools(before, after))
	for i := range named {
		services[named[i].ID()] = true
	}

	return slices.DeleteFunc(warnings, func(text string) bool {
		subject, _, _ := strings.Cut(text, ": ")
		id, ok := strings.CutPrefix(subject, "service ")
		o := after.Services.Ref(id)
		if !ok || o == nil || services[id] {
			return false
		}
		return !slices.ContainsFunc(slices.Collect(after.PoolsOf(&o.Spec)), func(pool string) bool { return pools[pool] })
	})
}

// mayAffectAll reports whether a change edits something that steers services other than through their pools.
func mayAffectAll(before, after *policy.State) bool {
	return before.Geolocation() != after.Geolocation() || before.Places.Sum() != after.Places.Sum() ||
		slices.ContainsFunc(changedNames(before, after, "template"), before.Templates.Has) ||
		slices.ContainsFunc(changedNames(before, after, "region"), before.Regions.Has)
}
