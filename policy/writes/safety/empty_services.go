package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// EmptyService is a service whose pools have no endpoint for some of its clients. Only pools with an owner can be
// empty.
type EmptyService struct {
	ID     string
	Branch string // the fenced branch that has no endpoint, or "" if the whole service has none
	Live   bool   // the service existed before the change
}

// NewlyEmpty returns the services that a change creates or leaves without endpoints, in order.
func NewlyEmpty(before, after *policy.State) (list []EmptyService) {
	emptied := func(name string) bool { return isEmptyPool(after, name) }
	var candidates serviceSeq
	switch {
	case before.Templates.Sum() != after.Templates.Sum(),
		before.Pools.Sum() != after.Pools.Sum() && slices.ContainsFunc(after.Pools.Touched(before.Pools), emptied):
		candidates = after.Services.Refs
	case before.Services.Sum() != after.Services.Sum():
		candidates = stateView{State: after}.services(after.Services.Touched(before.Services))
	default:
		return nil
	}

	for id, o := range candidates {
		is := emptyBranches(after, &o.Spec)
		if len(is) == 0 {
			continue
		}

		var was []string
		old := before.Services.Ref(id)
		if old != nil {
			was = emptyBranches(before, &old.Spec)
		}

		for _, branch := range is {
			if !slices.Contains(was, branch) && !slices.Contains(was, "") {
				list = append(list, EmptyService{ID: id, Branch: branch, Live: old != nil})
			}
		}
	}

	return list
}

// isEmptyPool reports whether the named pool exists and has no endpoints.
func isEmptyPool(s *policy.State, name string) bool {
	o := s.Pools.Ref(name)
	return o != nil && len(o.Spec.Endpoints) == 0
}

// emptyBranches returns the paths of a service's fenced branches that have no endpoints, or just "" if it has none at
// all.
func emptyBranches(s *policy.State, svc *policy.Service) (paths []string) {
	some, all := false, true
	for name := range s.PoolsOf(svc) {
		empty := isEmptyPool(s, name)
		some, all = some || empty, all && empty
	}

	switch {
	case !some:
		return nil
	case all:
		return []string{""}
	}

	none := [policy.AnswerKinds]int{}
	for _, f := range steer.CountUndrained(s, svc).Fenced {
		if f.Endpoints == none && f.Out == none {
			paths = append(paths, f.Path)
		}
	}
	return paths
}
