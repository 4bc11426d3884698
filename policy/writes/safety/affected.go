package safety

import (
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/health"
)

// takesFrom returns a function that reports whether the change may take endpoints from a service. One change usually affects
// few of thousands.
func (ck checker) takesFrom() func(*policy.Service) bool {
	was, is := ck.before.State, ck.after.State
	if was.Templates.Sum() != is.Templates.Sum() || was.Regions.Sum() != is.Regions.Sum() ||
		!health.SameDomains(health.DownDomains(was, nil), health.DownDomains(is, nil)) {
		return func(*policy.Service) bool { return true }
	}

	services, pools := map[string]bool{}, map[string]bool{}
	for _, id := range editedKeys(was.Services, is.Services) {
		services[id] = true
	}
	for _, name := range editedKeys(was.Pools, is.Pools) {
		pools[name] = true
	}

	if was.Zones.Sum() != is.Zones.Sum() || was.Resolutions.Sum() != is.Resolutions.Sum() {
		for name := range is.FlatteningPools {
			pools[name] = true
		}
	}

	targets := ck.tightenedTargets()
	return func(svc *policy.Service) bool {
		if services[svc.ID()] || slices.Contains(targets, policy.Target{Kind: policy.TargetService, Name: svc.ID()}) {
			return true
		}

		for pool, e := range endpointsOf(is, svc) {
			covers := func(t policy.Target) bool {
				return t.Kind != policy.TargetService && t.Covers(is.Region(e.RegionOr(pool)), pool, e)
			}
			if pools[pool.Name] || slices.ContainsFunc(targets, covers) {
				return true
			}
		}
		return false
	}
}

// tightenedTargets returns the targets that may keep fewer clients after the change, because a control starts or ends.
func (ck checker) tightenedTargets() (list []policy.Target) {
	for _, id := range editedKeys(ck.before.Controls, ck.after.Controls) {
		was, is := ck.before.Controls.Ref(id), ck.after.Controls.Ref(id)
		if is != nil && removesTraffic(*is) && is.Phase != policy.Returning {
			list = append(list, is.Selection())
		}
		if was != nil && (was.Action == policy.ForceUp || was.Action == policy.Share) {
			list = append(list, was.Selection()) // it may have overridden others
		}
	}
	return list
}

// editedKeys returns the keys whose values differ between two tables. Unlike Touched, it gives the same on every node.
func editedKeys[T cowtree.Table[T, V], V any](before, after T) []string {
	return slices.DeleteFunc(after.Touched(before), func(key string) bool { return reflect.DeepEqual(before.Ref(key), after.Ref(key)) })
}
