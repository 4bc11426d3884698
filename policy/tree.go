package policy

import (
	"encoding/json"
	"sort"
	"strconv"
	"sync"

	"github.com/tidwall/btree"
)

// Tree is the one container State is made of: a copy-on-write B-tree from
// string keys to values, in byte order of the keys, that keeps a running hash of its content.
//
// A Tree that has been published is frozen: it may be read by anybody and
// copied, and nobody may call Set or Delete on it. Copying writes a mark into
// the source that only Set and Delete look at, so copies are made one at a time.
type Tree[V any] struct {
	copying *sync.Mutex
	m       btree.Map[string, entry]
	sum     uint64
	hash    func(key string, v V) uint64
	keep    func(v *V)      // nil, or what makes less of a value that is put in, and leaves it equal
	mark    func(v *V) bool // nil, or which values markedRefs lists
	marked  btree.Map[string, entry]
	last    *touch
	older   *touch // the last of the way back that was cut off before
}

// touch is a key that was set or deleted, and the one before it. The way back
// is cut off every maxTouches, so that it does not keep all keys there ever
// were; the tree holds on to the part before the last cut, so that there is
// always as much to go back by.
type touch struct {
	key    string
	before *touch
	depth  int
}

const maxTouches = 4096

// entry wraps a pointer to a value so that the B-tree does not see its methods: the B-tree
// calls the Copy method of values that have one, as a Zone has, whenever it
// copies the node they are in, and what nobody changed would come out as another value.
// It has no type parameter: the compiler writes out the whole B-tree for each type
// that one holds, in each package that knows State.
type entry struct{ v any }

// NewTree makes an empty tree whose entries are hashed by hash.
func NewTree[V any](hash func(key string, v V) uint64) *Tree[V] {
	return &Tree[V]{copying: new(sync.Mutex), hash: hash, last: new(touch)}
}

// Copy is a tree with the same content that may be changed. It costs O(1).
func (t *Tree[V]) Copy() *Tree[V] {
	t.copying.Lock()
	defer t.copying.Unlock()
	return &Tree[V]{copying: new(sync.Mutex), m: *t.m.IsoCopy(), sum: t.sum, hash: t.hash, keep: t.keep, mark: t.mark, marked: *t.marked.IsoCopy(), last: t.last, older: t.older}
}

// Get finds an entry.
func (t *Tree[V]) Get(key string) (v V, ok bool) {
	if p := t.Ref(key); p != nil {
		return *p, true
	}
	return v, false
}

// Ref finds an entry without copying it, or returns nil. All copies of the tree share the value: do not change it.
func (t *Tree[V]) Ref(key string) *V {
	e, _ := t.m.Get(key)
	p, _ := e.v.(*V)
	return p
}

// Has says whether there is an entry.
func (t *Tree[V]) Has(key string) bool { _, ok := t.m.Get(key); return ok }

// Set puts an entry in, or replaces it.
func (t *Tree[V]) Set(key string, v V) {
	kept := t.kept(v)
	t.set(key, kept, t.hash(key, *kept))
}

// kept is a value as the tree stores it. Hash this one: equal values may be encoded differently, as 0 and -0 are.
func (t *Tree[V]) kept(v V) *V {
	if t.keep != nil {
		t.keep(&v)
	}
	return &v
}

func (t *Tree[V]) set(key string, v *V, hash uint64) {
	if old, ok := t.m.Set(key, entry{v}); ok {
		t.sum -= t.hash(key, *old.v.(*V))
		t.marked.Delete(key)
	}
	if t.mark != nil && t.mark(v) {
		t.marked.Set(key, entry{v})
	}
	t.sum += hash
	t.touch(key)
}

func (t *Tree[V]) touch(key string) {
	next := &touch{key: key, before: t.last, depth: t.last.depth + 1}
	if next.depth == maxTouches {
		t.older, next.before, next.depth = t.last, nil, 0
	}
	t.last = next
}

// Since lists the keys that were set or deleted since an earlier copy, some of
// them twice. Not ok: the trees are not related, or too much has changed to tell.
func (t *Tree[V]) Since(earlier *Tree[V]) (keys []string, ok bool) {
	for _, at := range []*touch{t.last, t.older} {
		for ; at != nil; at = at.before {
			if at == earlier.last {
				return keys, true
			}
			keys = append(keys, at.key)
		}
	}
	return nil, false
}

// Delete takes an entry out and says whether it was there.
func (t *Tree[V]) Delete(key string) bool {
	old, ok := t.m.Delete(key)
	if ok {
		t.sum -= t.hash(key, *old.v.(*V))
		t.marked.Delete(key)
		t.touch(key)
	}
	return ok
}

// Rank counts the entries that come before a key.
func (t *Tree[V]) Rank(key string) int {
	return sort.Search(t.Len(), func(i int) bool { at, _, _ := t.m.GetAt(i); return at >= key })
}

// Len counts the entries.
func (t *Tree[V]) Len() int { return t.m.Len() }

// Sum is the hash of the content: equal content gives equal sums, whatever the
// order of the changes that made it.
func (t *Tree[V]) Sum() uint64 { return t.sum }

// All goes through the entries in order: for key, v := range t.All.
func (t *Tree[V]) All(yield func(key string, v V) bool) {
	t.m.Scan(func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Refs is All without copying the values. Do not change them.
func (t *Tree[V]) Refs(yield func(key string, v *V) bool) {
	t.m.Scan(func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}

// markedRefs is Refs of the entries that mark selects. It looks at no others.
func (t *Tree[V]) markedRefs(yield func(key string, v *V) bool) {
	t.marked.Scan(func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}

// differing lists the keys whose values two trees do not share, in order.
func (t *Tree[V]) differing(other *Tree[V]) (keys []string) {
	a, b := t.m.Iter(), other.m.Iter()
	for inA, inB := a.First(), b.First(); inA || inB; {
		switch {
		case !inB || inA && a.Key() < b.Key():
			keys = append(keys, a.Key())
			inA = a.Next()
		case !inA || b.Key() < a.Key():
			keys = append(keys, b.Key())
			inB = b.Next()
		default:
			if a.Value() != b.Value() {
				keys = append(keys, a.Key())
			}
			inA, inB = a.Next(), b.Next()
		}
	}
	return keys
}

// Compact halves the memory of a tree that was filled in order. Each split leaves a node with an array that is
// half unused. Writing to a copy of the tree moves each node to an array of its own size.
func (t *Tree[V]) Compact() { t.compactFrom("") }

func (t *Tree[V]) compactFrom(key string) {
	t.m = *t.m.IsoCopy()
	t.m.AscendMut(key, func(string, entry) bool { return true })
}

// From goes through the entries in order, from the first key not below start.
func (t *Tree[V]) From(start string, yield func(key string, v V) bool) {
	t.m.Ascend(start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Down goes through the entries in reverse order, from the last key not above start.
func (t *Tree[V]) Down(start string, yield func(key string, v V) bool) {
	t.m.Descend(start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// hashBytes hashes an entry by its key and bytes, well enough mixed that sums of hashes tell trees apart.
func hashBytes(key string, parts ...[]byte) uint64 {
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(key) {
		h = (h ^ uint64(key[i])) * fnvPrime
	}
	for _, p := range parts {
		h = (h ^ 0xff) * fnvPrime
		for _, c := range p {
			h = (h ^ uint64(c)) * fnvPrime
		}
	}
	return mix(h)
}

const fnvPrime = 1099511628211

// mix is the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

func hashJSON[V any](key string, v V) uint64 {
	b, err := json.Marshal(v)
	if err != nil {
		panic("policy: a noun that cannot be encoded: " + err.Error()) // every noun encodes; a test proves it
	}
	return hashBytes(key, b)
}

// hashID is hashJSON, only quicker.
func hashID(key string, id uint32) uint64 {
	return hashBytes(key, strconv.AppendUint(make([]byte, 0, 10), uint64(id), 10))
}

func jsonTree[V any]() *Tree[V] { return NewTree(hashJSON[V]) }
