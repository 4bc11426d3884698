package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// dependents is the immutable set of the indexes of the services that use a pool.
type dependents struct {
	list    []int32  // sorted
	toggles *toggles // changes to list, or nil
}

// toggles records the indexes added to or removed from a long list, so that a change need not copy it.
type toggles struct {
	indexes []int32 // sorted
	gained  int
}

// maxToggles is the number of toggles beyond which they are merged into the list.
const maxToggles = 256

func (u *dependents) len() int {
	if u.toggles == nil {
		return len(u.list)
	}
	return len(u.list) + u.toggles.gained
}

// appendTo appends the indexes to list, in order.
func (u *dependents) appendTo(list []int32) []int32 {
	rest := u.list
	if u.toggles != nil {
		list = slices.Grow(list, u.len())
		for _, index := range u.toggles.indexes {
			at, left := slices.BinarySearch(rest, index)
			list = append(list, rest[:at]...)
			rest = rest[at:]
			if left {
				rest = rest[1:]
			} else {
				list = append(list, index)
			}
		}
	}

	return append(list, rest...)
}

// toggled returns a copy of u with an index removed if it is present, or else added.
func (u *dependents) toggled(index int32) *dependents {
	var f toggles
	if u.toggles != nil {
		f = toggles{slices.Clone(u.toggles.indexes), u.toggles.gained}
	}

	at, again := slices.BinarySearch(f.indexes, index)
	if again {
		f.indexes = slices.Delete(f.indexes, at, at+1)
	} else {
		f.indexes = slices.Insert(f.indexes, at, index)
	}

	if _, listed := slices.BinarySearch(u.list, index); listed == again {
		f.gained++
	} else {
		f.gained--
	}

	next := &dependents{u.list, &f}
	if len(f.indexes) > min(maxToggles, len(u.list)) {
		return &dependents{list: next.appendTo(nil)}
	}
	return next
}

// poolIndexes returns the sorted, distinct indexes of a service's pools.
func (s *Snapshot) poolIndexes(svc *policy.Service) (list []int32) {
	for name := range s.State.PoolsOf(svc) {
		if i, ok := s.poolIndex(name); ok {
			list = append(list, i)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// indexServices assigns every service its index, and finds the dependents of each pool.
func (s *Snapshot) indexServices() {
	all := make([]dependents, s.pools.Len())
	var last policy.SteeringID
	var pools []int32
	for id, o := range s.State.Services.Refs {
		if steering := o.Spec.SteeringID(); steering != last {
			last, pools = steering, s.poolIndexes(&o.Spec)
		}
		index := int32(len(s.index.services))
		for _, i := range pools {
			all[i].list = append(all[i].list, index)
		}
		s.index.services[id] = index
	}
	s.dependents = NewList(len(all), func(i int32) *dependents { return &all[i] })
}

// updateDependents records that the service at an index now uses the pools of newSpec instead of oldSpec.
func (s *Snapshot) updateDependents(index int32, oldSpec, newSpec *policy.Service) {
	before, now := s.poolIndexes(oldSpec), s.poolIndexes(newSpec)
	changed := slices.DeleteFunc(slices.Concat(before, now), func(i int32) bool { return slices.Contains(before, i) && slices.Contains(now, i) })
	if len(changed) > 0 {
		slices.Sort(changed)
		s.dependents = withElements(s.dependents, changed, func(i int32) *dependents { return s.dependents.At(i).toggled(index) })
	}
}

// dependentsOf returns the sorted indexes of the services that use any of the pools.
func (s *Snapshot) dependentsOf(pools []int32) (list []int32) {
	for _, i := range pools {
		list = s.dependents.At(i).appendTo(list)
		if len(list) > s.Services.Len() {
			return s.dependentsOfMany(pools)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// dependentsOfMany is dependentsOf for pools that share many services. Marking those is faster than sorting the
// duplicates.
func (s *Snapshot) dependentsOfMany(pools []int32) (list []int32) {
	var uses []bool
	for _, i := range pools {
		list = s.dependents.At(i).appendTo(list[:0])
		if n := len(list); n > 0 && int(list[n-1]) >= len(uses) {
			uses = append(uses, make([]bool, int(list[n-1])+1-len(uses))...)
		}
		for _, index := range list {
			uses[index] = true
		}
	}

	list = list[:0]
	for index, used := range uses {
		if used {
			list = append(list, int32(index))
		}
	}
	return list
}

// dependentCount returns the number of services that use a pool, or 0 if the snapshot has no such pool.
func (s *Snapshot) dependentCount(pool string) int {
	i, ok := s.poolIndex(pool)
	if !ok {
		return 0
	}
	return s.dependents.At(i).len()
}
