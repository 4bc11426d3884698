package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// dependents is the immutable set of the indexes of the services that use a pool.
type users struct {
	list  []int32 // sorted
	since *flips  // changes to list, or nil
}

// toggles records the indexes added to or removed from a long list, so that a change need not copy it.
type flips struct {
	places []int32 // sorted
	gained int
}

// maxToggles is the number of toggles beyond which they are merged into the list.
const maxFlips = 256

func (u *users) len() int {
	if u.since == nil {
		return len(u.list)
	}
	return len(u.list) + u.since.gained
}

// appendTo appends the indexes to list, in order.
func (u *users) appendTo(list []int32) []int32 {
	rest := u.list
	if u.since != nil {
		list = slices.Grow(list, u.len())
		for _, place := range u.since.places {
			at, left := slices.BinarySearch(rest, place)
			if list, rest = append(list, rest[:at]...), rest[at:]; left {
				rest = rest[1:]
			} else {
				list = append(list, place)
			}
		}
	}
	return append(list, rest...)
}

// toggled returns a copy of u with an index removed if it is present, or else added.
func (u *users) flipped(place int32) *users {
	var f flips
	if u.since != nil {
		f = flips{slices.Clone(u.since.places), u.since.gained}
	}
	at, again := slices.BinarySearch(f.places, place)
	if again {
		f.places = slices.Delete(f.places, at, at+1)
	} else {
		f.places = slices.Insert(f.places, at, place)
	}
	if _, listed := slices.BinarySearch(u.list, place); listed == again {
		f.gained++
	} else {
		f.gained--
	}
	next := &users{u.list, &f}
	if len(f.places) > min(maxFlips, len(u.list)) {
		return &users{list: next.appendTo(nil)}
	}
	return next
}

// poolIndexes returns the sorted, distinct indexes of a service's pools.
func (s *Snapshot) poolPlaces(svc *policy.Service) (list []int32) {
	for name := range s.State.PoolsOf(svc) {
		if i, ok := s.poolPlace(name); ok {
			list = append(list, i)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// indexServices assigns every service its index, and finds the dependents of each pool.
func (s *Snapshot) placeServices() {
	all := make([]users, s.pools.Len())
	var last policy.SteeringID
	var pools []int32
	for id, o := range s.State.Services.Refs {
		if steering := o.Spec.SteeringID(); steering != last {
			last, pools = steering, s.poolPlaces(&o.Spec)
		}
		place := int32(len(s.index.services))
		for _, i := range pools {
			all[i].list = append(all[i].list, place)
		}
		s.index.services[id] = place
	}
	s.users = NewList(len(all), func(i int32) *users { return &all[i] })
}

// updateDependents records that the service at an index now uses the pools of is instead of those of was.
func (s *Snapshot) employ(place int32, was, is *policy.Service) {
	before, now := s.poolPlaces(was), s.poolPlaces(is)
	changed := slices.DeleteFunc(slices.Concat(before, now), func(i int32) bool { return slices.Contains(before, i) && slices.Contains(now, i) })
	if len(changed) > 0 {
		slices.Sort(changed)
		s.users = s.users.With(changed, func(i int32) *users { return s.users.At(i).flipped(place) })
	}
}

// dependentsOf returns the sorted indexes of the services that use any of the pools.
func (s *Snapshot) usersOf(pools []int32) (list []int32) {
	for _, i := range pools {
		list = s.users.At(i).appendTo(list)
		if len(list) > s.Services.Len() {
			return s.manyUsersOf(pools)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// dependentsOfMany is dependentsOf for pools that share many services. Marking those is faster than sorting the
// duplicates.
func (s *Snapshot) manyUsersOf(pools []int32) (list []int32) {
	var uses []bool
	for _, i := range pools {
		list = s.users.At(i).appendTo(list[:0])
		if n := len(list); n > 0 && int(list[n-1]) >= len(uses) {
			uses = append(uses, make([]bool, int(list[n-1])+1-len(uses))...)
		}
		for _, place := range list {
			uses[place] = true
		}
	}
	list = list[:0]
	for place, used := range uses {
		if used {
			list = append(list, int32(place))
		}
	}
	return list
}

// dependentCount returns the number of services that use a pool.
func (s *Snapshot) sharers(pool string) int {
	i, _ := s.poolPlace(pool)
	return s.users.At(i).len()
}
