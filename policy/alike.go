package policy

import (
	"hash/maphash"
	"reflect"
	"slices"
	"sync/atomic"
)

// SteeringID tells how services are steered: those with the same one are steered alike. Most that are steered alike have
// the same one, and none that are not. It holds within one process.
type SteeringID struct {
	pool, role, template string
	kind                 string
	first                *Branch // of the children
	children             int
	fallback             *Steering
	fence                bool
	least                int
	resorts              [2]resortID
}

type resortID struct {
	mode string
	of   *LastResort
}

// SteeringID is how the service is steered.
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

// lists are the children of each kind.
func (s *Steering) lists() [5]*[]Branch {
	return [5]*[]Branch{&s.Failover, &s.Weighted, &s.Nearest, &s.Latency, &s.Geo}
}

// LongTree is the length of JSON from which readers remember a steering tree, so that equal ones are read once.
const LongTree = 128

// listed are lists of branches that services had of late, by their hash. It is only a shortcut: what is in it is used where it is equal.
var (
	listed     [1 << 10]atomic.Pointer[[]Branch]
	listedSeed = maphash.MakeSeed()
)

// share has services that list the same branches share one copy of them: thousands may list dozens each.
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
		own := slices.Clone(*list) // whoever put it in may go on with his
		*list = own
		at.Store(&own)
	}
}

// allAlike says whether two lists of branches are the same to the letter. What is rare is compared at length.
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

// plain says whether nothing of a branch is set but its pool or template.
func plain(b *Branch) bool {
	for _, list := range b.lists() {
		if *list != nil {
			return false
		}
	}
	return b.Role == "" && b.Default == nil && !b.Fence && b.MinAvailable == 0 && b.LastResort == nil && b.To == nil && b.Weight == nil && b.Bias == 0 && b.Place == nil && b.Match == nil
}
