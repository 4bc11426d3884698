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
	least                int
	resorts              [2]resortID
}

// lastResortID identifies a LastResort by its mode if it has only that, and otherwise by its address.
type resortID struct {
	mode string
	of   *LastResort
}

// SteeringID returns the fingerprint of the service's steering tree and last resort.
func (s *Service) SteeringID() SteeringID {
	t := &s.Steer
	id := SteeringID{pool: t.Pool, role: t.Role, template: t.Template, fallback: t.Default, fence: t.Fence, least: t.MinAvailable, resorts: [2]resortID{t.LastResort.id(), s.LastResort.id()}}
	id.kind, _ = t.Kind()
	for _, list := range t.lists() {
		if len(*list) > 0 {
			id.first, id.children = &(*list)[0], len(*list)
		}
	}
	return id
}

func (r *LastResort) id() resortID {
	if r != nil && r.Mode != "" && reflect.ValueOf(r.Steering).IsZero() {
		return resortID{mode: r.Mode}
	}
	return resortID{of: r}
}

// childLists returns pointers to the lists of children, one for each kind of branch.
func (s *Steering) lists() [5]*[]Branch {
	return [5]*[]Branch{&s.Failover, &s.Weighted, &s.Nearest, &s.Latency, &s.Geo}
}

// LongTree is the size, in bytes of JSON, from which decoders cache a steering tree so that equal trees are parsed
// once.
const LongTree = 128

// branchCache holds recently stored lists of branches, indexed by hash. It is only an optimization: an entry is used
// only if it equals the list being stored.
var (
	listed     [1 << 10]atomic.Pointer[[]Branch]
	listedSeed = maphash.MakeSeed()
)

// internBranches replaces the service's lists of branches with shared copies, to save memory: thousands of services may
// list the same dozens of branches.
func (s *Service) share() {
	for _, list := range s.Steer.lists() {
		if len(*list) < 2 {
			continue
		}
		var h maphash.Hash
		h.SetSeed(listedSeed)
		for i := range *list {
			b := &(*list)[i]
			h.WriteString(b.Pool)
			h.WriteString(b.Template)
			h.WriteByte(0)
		}
		at := &listed[h.Sum64()%uint64(len(listed))]
		if same := at.Load(); same != nil && allAlike(*same, *list) {
			*list = *same
			continue
		}
		own := slices.Clone(*list) // the caller may still modify its slice
		*list = own
		at.Store(&own)
	}
}

// equalBranches reports whether two lists of branches are deeply equal. It uses reflection only for uncommon branches.
func allAlike(x, y []Branch) bool {
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		a, b := &x[i], &y[i]
		if a.Pool != b.Pool || a.Template != b.Template || !(plain(a) && plain(b)) && !reflect.DeepEqual(a, b) {
			return false
		}
	}
	return true
}

// isSimpleBranch reports whether b sets nothing but a pool or a template.
func plain(b *Branch) bool {
	for _, list := range b.lists() {
		if *list != nil {
			return false
		}
	}
	return b.Role == "" && b.Default == nil && !b.Fence && b.MinAvailable == 0 && b.LastResort == nil && b.To == nil && b.Weight == nil && b.Bias == 0 && b.Place == nil && b.Match == nil
}
