package suggest

import (
	"github.com/meridian-gtm/meridian/policy"
)

// mainTree returns the tree of a service's outside, or of its inside if it has no other. It gives svc an inside of its
// own, so that the caller may modify the tree's fields.
func mainTree(svc *policy.Service) *policy.Steering {
	if !svc.InsideOnly() {
		return &svc.Steer
	}

	svc.Inside = new(*svc.Inside)
	return &svc.Inside.Steer
}

// branchList returns the field that holds a tree's children, or nil for a pool or a template.
func branchList(t *policy.Steering) *[]policy.Branch {
	for _, list := range []*[]policy.Branch{&t.Failover, &t.Weighted, &t.Nearest, &t.Latency, &t.Geo} {
		if *list != nil {
			return list
		}
	}
	return nil
}

// regularPools returns the sorted pools of a service, without those that are only a last resort.
func regularPools(s *policy.State, svc *policy.Service) (pools []string) {
	var walk func(t *policy.Steering)
	walk = func(t *policy.Steering) {
		if t.Pool != "" {
			pools = append(pools, t.Pool)
		}
		if t.Template != "" {
			walk(s.Template(t.Template))
		}

		_, children := t.Kind()
		for i := range children {
			walk(&children[i].Steering)
		}
	}

	for side := range svc.Sides {
		walk(&side.Steer)
	}
	return distinct(pools)
}

// pruned returns a tree without the branches of some pools, which are given by ID. If nothing would be left, it returns
// the tree as it is, and true. Last resorts and the children of geo stay, because no sibling stands in for them. A list
// of one stays a list, so that a later region is steered as before.
func pruned(t policy.Steering, gone map[string]bool) (_ policy.Steering, empty bool) {
	list := branchList(&t)
	if list == nil {
		return t, gone["pool/"+t.Pool] && t.LastResort == nil
	}

	var kept []policy.Branch
	for _, b := range *list {
		if b.Steering, empty = pruned(b.Steering, gone); !empty || t.Geo != nil {
			kept = append(kept, b)
		}
	}
	if len(kept) == 0 {
		return t, t.LastResort == nil
	}

	if t.Default != nil {
		fallback, _ := pruned(*t.Default, gone)
		t.Default = &fallback
	}

	*list = kept
	return t, false
}
