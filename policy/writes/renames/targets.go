package renames

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// targetExists reports whether the configuration of s has a target. One that is declared exists even without endpoints.
func targetExists(s *policy.State, target string) bool {
	t, _ := policy.ParseTarget(target)
	switch t.Kind {
	case policy.TargetRegion:
		return s.Regions.Has(t.Name)
	case policy.TargetAZ:
		r := s.Region(t.Name)
		return r != nil && slices.Contains(r.AZs, t.Sub)
	case policy.TargetPool:
		return s.Pools.Has(t.Name)
	case policy.TargetProvider:
		return hasProvider(s, t.Name)
	case policy.TargetAddress: // it is the server itself, and no name that a change could take away
		return true
	}
	return hasEndpoints(s, target)
}

// cachedExists returns a function like [targetExists] that searches s once for each target.
func cachedExists(s *policy.State) func(target string) bool {
	cache := map[string]bool{}
	return func(target string) bool {
		if _, ok := cache[target]; !ok {
			cache[target] = targetExists(s, target)
		}
		return cache[target]
	}
}

// hasProvider reports whether any region of s belongs to a provider.
func hasProvider(s *policy.State, name string) bool {
	for _, o := range s.Regions.Refs {
		if o.Spec.Provider == name {
			return true
		}
	}
	return false
}
