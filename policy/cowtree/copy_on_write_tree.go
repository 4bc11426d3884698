// Package cowtree implements the copy-on-write B-tree that holds every table of the state and the names of every zone.
// It knows nothing of the values that it stores. Start reading at [Tree].
package cowtree

import (
	"slices"
	"sort"
	"sync"

	"github.com/tidwall/btree"
)

// Tree is a copy-on-write B-tree from string keys to values, in byte order of the keys. It keeps a running hash of its
// content.
//
// A published Tree is frozen: any goroutine may read or copy it, and none may call Set or Delete on it. Copying writes
// a mark into the source that only Set and Delete read, so a mutex serializes copies.
type Tree[V any] struct {
	copyMu *sync.Mutex
	m      btree.Map[string, entry]
	sum    uint64
	hash   func(key string, v V) uint64
	intern func(v *V)      // optional; see InternWith
	mark   func(v *V) bool // optional; see MarkWith
	marked btree.Map[string, entry]
	last   *logEntry
	older  *logEntry // the newest entry of the previous segment of the change log
}

// logEntry records a key that was set or deleted, in a linked list from newest to oldest. The list is cut every
// maxLogLength entries, so that it does not retain every key forever. The tree also keeps the segment before the last
// cut, so that the latest maxLogLength changes are always available.
type logEntry struct {
	key   string
	prev  *logEntry
	depth int
}

const maxLogLength = 4096

// entry wraps a pointer to a value, to hide the value's methods from the B-tree. The B-tree calls a value's Copy
// method, which a zone has, whenever it copies the node that holds it. Unchanged values would then lose their identity.
//
// entry has no type parameter, because the compiler would instantiate the whole B-tree for each value type, in each
// package that uses the state.
type entry struct{ v any }

// New returns an empty tree that hashes its entries with hash.
func New[V any](hash func(key string, v V) uint64) *Tree[V] {
	return &Tree[V]{copyMu: new(sync.Mutex), hash: hash, last: new(logEntry)}
}

// InternWith makes the tree pass each new value to intern, which may replace parts of it with shared copies to save
// memory. The value must stay equal. Call it before adding entries.
func (t *Tree[V]) InternWith(intern func(v *V)) { t.intern = intern }

// MarkWith makes the tree index the values for which mark returns true, for MarkedRefs. Call it before adding entries.
func (t *Tree[V]) MarkWith(mark func(v *V) bool) { t.mark = mark }

// Copy returns a tree with the same content that may be modified. It takes constant time.
func (t *Tree[V]) Copy() *Tree[V] {
	t.copyMu.Lock()
	defer t.copyMu.Unlock()
	return &Tree[V]{copyMu: new(sync.Mutex), m: *t.m.IsoCopy(), sum: t.sum, hash: t.hash, intern: t.intern, mark: t.mark, marked: *t.marked.IsoCopy(), last: t.last, older: t.older}
}

// Get returns the value for a key, and whether there is one.
func (t *Tree[V]) Get(key string) (v V, ok bool) {
	if p := t.Ref(key); p != nil {
		return *p, true
	}
	return v, false
}

// Ref returns a pointer to the value for a key, or nil. All copies of the tree share the value, so the caller must not
// modify it.
func (t *Tree[V]) Ref(key string) *V {
	e, _ := t.m.Get(key)
	p, _ := e.v.(*V)
	return p
}

// Has reports whether the tree has the key.
func (t *Tree[V]) Has(key string) bool { _, ok := t.m.Get(key); return ok }

// Set adds or replaces an entry.
func (t *Tree[V]) Set(key string, v V) {
	kept := t.Prepare(v)
	t.SetPrepared(key, kept, t.hash(key, *kept))
}

// Prepare returns v in the form that the tree stores, for SetPrepared. Hash the result and not v: equal values may be
// encoded differently, as 0 and -0 are.
func (t *Tree[V]) Prepare(v V) *V {
	if t.intern != nil {
		t.intern(&v)
	}
	return &v
}

// SetPrepared is like Set, for a caller that has already hashed the value. v must come from Prepare, and hash must
// equal the result of the tree's hash function.
func (t *Tree[V]) SetPrepared(key string, v *V, hash uint64) {
	if old, ok := t.m.Set(key, entry{v}); ok {
		t.sum -= t.hash(key, *old.v.(*V))
		t.marked.Delete(key)
	}
	if t.mark != nil && t.mark(v) {
		t.marked.Set(key, entry{v})
	}
	t.sum += hash
	t.logChange(key)
}

// Load adds an entry during a bulk load, and is fastest if key sorts after all others. It retains v, and skips
// interning, marking, hashing and the change log. The caller must pass the entry's hash to AddToSum once v is final.
func (t *Tree[V]) Load(key string, v *V) { t.m.Load(key, entry{v}) }

// AddToSum adds the hash of an entry that was added with Load.
func (t *Tree[V]) AddToSum(hash uint64) { t.sum += hash }

// LastKey returns the highest key. ok is false if the tree is empty.
func (t *Tree[V]) LastKey() (key string, ok bool) {
	key, _, ok = t.m.Max()
	return key, ok
}

// logChange records that a key was set or deleted.
func (t *Tree[V]) logChange(key string) {
	next := &logEntry{key: key, prev: t.last, depth: t.last.depth + 1}
	if next.depth == maxLogLength {
		t.older, next.prev, next.depth = t.last, nil, 0
	}
	t.last = next
}

// Since returns the keys that were set or deleted since an earlier copy, possibly with duplicates. ok is false if the
// trees are unrelated, or if the change log does not reach back that far.
func (t *Tree[V]) Since(earlier *Tree[V]) (keys []string, ok bool) {
	for _, at := range []*logEntry{t.last, t.older} {
		for ; at != nil; at = at.prev {
			if at == earlier.last {
				return keys, true
			}
			keys = append(keys, at.key)
		}
	}
	return nil, false
}

// Delete removes an entry, and reports whether it existed.
func (t *Tree[V]) Delete(key string) bool {
	old, ok := t.m.Delete(key)
	if ok {
		t.sum -= t.hash(key, *old.v.(*V))
		t.marked.Delete(key)
		t.logChange(key)
	}
	return ok
}

// Rank returns the number of entries that sort before key.
func (t *Tree[V]) Rank(key string) int {
	return sort.Search(t.Len(), func(i int) bool { at, _, _ := t.m.GetAt(i); return at >= key })
}

// Len returns the number of entries.
func (t *Tree[V]) Len() int { return t.m.Len() }

// Sum returns the hash of the content. It does not depend on the order of the changes that produced the content.
func (t *Tree[V]) Sum() uint64 { return t.sum }

// All iterates over the entries in key order: for key, v := range t.All.
func (t *Tree[V]) All(yield func(key string, v V) bool) {
	t.m.Scan(func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Refs is like All, but does not copy the values. The caller must not modify them.
func (t *Tree[V]) Refs(yield func(key string, v *V) bool) {
	t.m.Scan(func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}

// MarkedRefs is like Refs, but visits only the entries that the function given to MarkWith selects. It does not scan
// the others.
func (t *Tree[V]) MarkedRefs(yield func(key string, v *V) bool) {
	t.marked.Scan(func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}

// diffKeys returns the sorted keys whose values the two trees do not share.
func (t *Tree[V]) diffKeys(other *Tree[V]) (keys []string) {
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
func (t *Tree[V]) Compact() { t.CompactFrom("") }

// CompactFrom is like Compact, but only for the entries from key on.
func (t *Tree[V]) CompactFrom(key string) {
	t.m = *t.m.IsoCopy()
	t.m.AscendMut(key, func(string, entry) bool { return true })
}

// Ascend calls yield for the entries in key order, beginning at the first key that is not below start.
func (t *Tree[V]) Ascend(start string, yield func(key string, v V) bool) {
	t.m.Ascend(start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Descend calls yield for the entries in reverse key order, beginning at the last key that is not above start.
func (t *Tree[V]) Descend(start string, yield func(key string, v V) bool) {
	t.m.Descend(start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Touched returns the sorted keys whose values may differ between t and an earlier tree.
func (t *Tree[V]) Touched(earlier *Tree[V]) []string {
	if earlier.Len() == t.Len() && earlier.Sum() == t.Sum() {
		return nil
	}
	keys, ok := t.Since(earlier)
	if !ok {
		return t.diffKeys(earlier)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
