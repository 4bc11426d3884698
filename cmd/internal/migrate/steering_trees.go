package migrate

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// poolsOf returns an iterator over the names of a service's pools, possibly with duplicates.
func poolsOf(s *policy.Service) func(func(string) bool) {
	return func(yield func(string) bool) {
		_ = eachPool(&s.Steer, yield) && eachPool(lastResortTree(s.LastResort), yield)
	}
}

// lastResortTree returns the steering tree of a last resort, or nil if r is nil or only sets a mode.
func lastResortTree(r *policy.LastResort) *policy.Steering {
	if r == nil || r.Mode != "" {
		return nil
	}
	return &r.Steering
}

// eachPool calls yield for each pool in a steering tree, and reports whether yield always returned true.
func eachPool(s *policy.Steering, yield func(string) bool) bool {
	if s == nil {
		return true
	}
	if !eachPool(lastResortTree(s.LastResort), yield) {
		return false
	}
	if s.Pool != "" {
		return yield(s.Pool)
	}

	_, children := s.Kind()
	for i := range children {
		if !eachPool(&children[i].Steering, yield) {
			return false
		}
	}
	return true
}

// replacePools returns a deep copy of a steering tree in which each pool's name has been passed through replace.
func replacePools(s policy.Steering, replace func(string) string) policy.Steering {
	if s.Pool != "" {
		s.Pool = replace(s.Pool)
	}

	for _, children := range []*[]policy.Branch{&s.Failover, &s.Weighted, &s.Nearest, &s.Latency, &s.Geo} {
		*children = slices.Clone(*children)
		for i, c := range *children {
			(*children)[i].Steering = replacePools(c.Steering, replace)
		}
	}

	if s.Default != nil {
		s.Default = new(replacePools(*s.Default, replace))
	}
	if r := lastResortTree(s.LastResort); r != nil {
		s.LastResort = &policy.LastResort{Steering: replacePools(*r, replace)}
	}
	return s
}

// poolLeaf returns a steering tree that consists of one pool.
func poolLeaf(name string) policy.Steering { return policy.Steering{Pool: name} }

// failoverTree returns a tree that picks the first available entry of list. A single entry is returned as is.
func failoverTree(list []policy.Steering) policy.Steering {
	if len(list) == 1 {
		return list[0]
	}
	s := policy.Steering{Failover: []policy.Branch{}}
	for _, child := range list {
		s.Failover = append(s.Failover, policy.Branch{Steering: child})
	}
	return s
}
