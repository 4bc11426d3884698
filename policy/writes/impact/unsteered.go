package impact

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// NewlyUnsteered returns the address records that are unsteered in after and were not in before, sorted by name. It
// visits every service only if a template or the address families of a pool have changed, or as [Overrides] does.
func NewlyUnsteered(before, after *policy.State) (list []policy.UnsteeredSet) {
	if after.Services.Len() == 0 {
		return nil
	}

	names := affectedNames(before, after)
	if familiesMayDiffer(before, after) {
		for _, set := range after.UnsteeredRRsets() {
			names = append(names, set.Name)
		}
	} else {
		for _, id := range after.Services.Touched(before.Services) {
			if o := after.Services.Ref(id); o != nil {
				names = append(names, o.Spec.Owners()...)
			}
		}
	}

	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if is, ok := unsteeredAt(after, name); ok {
			if was, ok := unsteeredAt(before, name); !ok || was.Kind != is.Kind {
				list = append(list, is)
			}
		}
	}
	return list
}

// unsteeredAt is like [policy.State.UnsteeredAt] for any name.
func unsteeredAt(s *policy.State, name dnszone.Name) (policy.UnsteeredSet, bool) {
	svc, _ := serviceAt(s, name)
	if svc == nil {
		return policy.UnsteeredSet{}, false
	}
	return s.UnsteeredAt(svc, name)
}

// familiesMayDiffer reports whether a service that is the same in two states may have gained or lost an address family.
func familiesMayDiffer(before, after *policy.State) bool {
	if before.Templates.Sum() != after.Templates.Sum() {
		return true
	}

	return slices.ContainsFunc(after.Pools.Touched(before.Pools), func(pool string) bool {
		user := &policy.Service{Steer: policy.Steering{Pool: pool}}
		differs := func(k policy.AnswerKind) bool { return before.Answers(user, k) != after.Answers(user, k) }
		return before.Pools.Has(pool) && (differs(policy.IPv4) || differs(policy.IPv6))
	})
}
