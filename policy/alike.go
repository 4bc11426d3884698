package policy

import (
	"hash/maphash"
	"reflect"
	"slices"
	"sync/atomic"
)

// SteeringID is a comparable fingerprint of a service's steering. Services with equal IDs are steered identically. Most
// identically steered services have equal IDs, but that is not guaranteed. An ID contains pointers, so it is valid only
// within one process.
type SteeringID struct {
	pool, role, template string
	kind                 string
	first                *Branch // address of the first child
	children             int
	fallback             *Steering
	fence                bool
	minAvailable         int
	lastResorts          [2]lastResortID
}

// lastResortID identifies a LastResort by its mode if it has only that, and otherwise by its address.
type lastResortID struct {
	mode string
	ptr  *LastResort
}

// SteeringID returns the fingerprint of the service's steering tree and last resort.
func (s *Service) SteeringID() SteeringID {
	t := &s.Steer
	id := SteeringID{pool: t.Pool, role: t.Role, template: t.Template, fallback: t.Default, fence: t.Fence, minAvailable: t.MinAvailable, lastResorts: [2]lastResortID{t.LastResort.id(), s.LastResort.id()}}
	id.kind, _ = t.Kind()
	for _, list := range t.childLists() {
		if len(*list) > 0 {
			id.first, id.children = &(*list)[0], len(*list)
		}
	}
	return id
}

func (r *LastResort) id() lastResortID {
	if r != nil && r.Mode != "" && reflect.ValueOf(r.Steering).IsZero() {
		return lastResortID{mode: r.Mode}
	}
	return lastResortID{ptr: r}
}

// childLists returns pointers to the lists of children, one for each kind of branch.
func (s *Steering) childLists() [5]*[]Branch {
	return [5]*[]Branch{&s.Failover, &s.Weighted, &s.Nearest, &s.Latency, &s.Geo}
}

// LongTree is the size, in bytes of JSON, from which decoders cache a steering tree so that equal trees are parsed
// once.
const LongTree = 128

// branchCache holds recently stored lists of branches, indexed by hash. It is only an optimization: an entry is used
// only if it equals the list being stored.
var (
	branchCache     [1 << 10]atomic.Pointer[[]Branch]
	branchCacheSeed = maphash.MakeSeed()
)

// internBranches replaces the service's lists of branches with shared copies, to save memory: thousands of services may
// list the same dozens of branches.
func (s *Service) internBranches() {
	for _, list := range s.Steer.childLists() {
		if len(*list) < 2 {
			continue
		}
		var h maphash.Hash
		h.SetSeed(branchCacheSeed)
		for i := range *list {
			b := &(*list)[i]
			h.WriteString(b.Pool)
			h.WriteString(b.Template)
			h.WriteByte(0)
		}
		at := &branchCache[h.Sum64()%uint64(len(branchCache))]
		if same := at.Load(); same != nil && equalBranches(*same, *list) {
			*list = *same
			continue
		}
		own := slices.Clone(*list) // the caller may still modify its slice
		*list = own
		at.Store(&own)
	}
}

// equalBranches reports whether two lists of branches are deeply equal. It uses reflection only for uncommon branches.
func equalBranches(x, y []Branch) bool {
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		a, b := &x[i], &y[i]
		if a.Pool != b.Pool || a.Template != b.Template || !(isSimpleBranch(a) && isSimpleBranch(b)) && !reflect.DeepEqual(a, b) {
			return false
		}
	}
	return true
}

// isSimpleBranch reports whether b sets nothing but a pool or a template.
func isSimpleBranch(b *Branch) bool {
	for _, list := range b.childLists() {
		if *list != nil {
			return false
		}
	}
	return b.Role == "" && b.Default == nil && !b.Fence && b.MinAvailable == 0 && b.LastResort == nil && b.To == nil && b.Weight == nil && b.Bias == 0 && b.Place == nil && b.Match == nil
}
