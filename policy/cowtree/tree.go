// Package cowtree implements the copy-on-write B-tree that holds every table of the state and the names of every zone.
// It knows nothing of the values that it stores. Start reading at [Tree].
package cowtree

// The compiler builds every method of Tree again for each value type, in each package that uses the state
// (golang/go#56718). So the methods only convert types, the logic is in core.go, and go:noinline keeps one method from
// being copied into the others and into their wrappers. TestHouseTreeStaysThin measures the result.

// Tree is a copy-on-write B-tree from string keys to values, in byte order of the keys. It keeps a running hash of its
// content.
//
// A published Tree is frozen: any goroutine may read or copy it, and none may call Set or Delete on it.
type Tree[V any] struct {
	core // has the methods that do not depend on V

	intern func(v *V)      // optional; see InternWith
	mark   func(v *V) bool // optional; see MarkWith
}

// New returns an empty tree that hashes its entries with hash.
func New[V any](hash func(key string, v V) uint64) *Tree[V] {
	t := new(Tree[V])
	initCore(&t.core, func(key string, v any) uint64 { return hash(key, *v.(*V)) })
	return t
}

// InternWith makes the tree pass each new value to intern, which may replace parts of it with shared copies to save
// memory. The value must stay equal. Call it before adding entries.
func (t *Tree[V]) InternWith(intern func(v *V)) { t.intern = intern }

// MarkWith makes the tree index the values for which mark returns true, for MarkedRefs. Call it before adding entries.
func (t *Tree[V]) MarkWith(mark func(v *V) bool) { t.mark = mark }

// Copy returns a tree with the same content that may be modified. It takes constant time.
//
//go:noinline
func (t *Tree[V]) Copy() *Tree[V] {
	c := &Tree[V]{intern: t.intern, mark: t.mark}
	copyTo(&t.core, &c.core)
	return c
}

// Get returns the value for a key, and whether there is one.
//
//go:noinline
func (t *Tree[V]) Get(key string) (v V, ok bool) {
	if p, ok := get(&t.core, key).(*V); ok {
		return *p, true
	}
	return v, false
}

// Ref returns a pointer to the value for a key, or nil. All copies of the tree share the value, so the caller must not
// modify it.
//
//go:noinline
func (t *Tree[V]) Ref(key string) *V {
	p, _ := get(&t.core, key).(*V)
	return p
}

// Set adds or replaces an entry.
//
//go:noinline
func (t *Tree[V]) Set(key string, v V) {
	kept := t.Prepare(v)
	t.SetPrepared(key, kept, t.hash(key, kept))
}

// Prepare returns v in the form that the tree stores, for SetPrepared. Hash the result and not v: equal values may be
// encoded differently, as 0 and -0 are.
//
//go:noinline
func (t *Tree[V]) Prepare(v V) *V {
	if t.intern != nil {
		t.intern(&v)
	}
	return &v
}

// SetPrepared is like Set, for a caller that has already hashed the value. v must come from Prepare, and hash must
// equal the result of the tree's hash function.
//
//go:noinline
func (t *Tree[V]) SetPrepared(key string, v *V, hash uint64) {
	set(&t.core, key, v, hash, t.mark != nil && t.mark(v))
}

// Load adds an entry during a bulk load, and is fastest if key sorts after all others. It retains v, and skips
// interning, marking, hashing and the change log. The caller must pass the entry's hash to AddToSum once v is final.
func (t *Tree[V]) Load(key string, v *V) { load(&t.core, key, v) }

// Since returns the keys that were set or deleted since an earlier copy, possibly with duplicates. ok is false if the
// trees are unrelated, or if the change log does not reach back that far.
func (t *Tree[V]) Since(earlier *Tree[V]) (keys []string, ok bool) {
	return since(&t.core, &earlier.core)
}

// Touched returns the sorted keys whose values may differ between t and an earlier tree.
func (t *Tree[V]) Touched(earlier *Tree[V]) []string { return touched(&t.core, &earlier.core) }

// All iterates over the entries in key order: for key, v := range t.All.
func (t *Tree[V]) All(yield func(key string, v V) bool) { values(&t.core, allEntries, "", yield) }

// Ascend calls yield for the entries in key order, beginning at the first key that is not below start.
func (t *Tree[V]) Ascend(start string, yield func(key string, v V) bool) {
	values(&t.core, ascending, start, yield)
}

// Descend calls yield for the entries in reverse key order, beginning at the last key that is not above start.
func (t *Tree[V]) Descend(start string, yield func(key string, v V) bool) {
	values(&t.core, descending, start, yield)
}

// Refs is like All, but does not copy the values. The caller must not modify them.
func (t *Tree[V]) Refs(yield func(key string, v *V) bool) { refs(&t.core, allEntries, yield) }

// MarkedRefs is like Refs, but visits only the entries that the function given to MarkWith selects. It does not scan
// the others.
func (t *Tree[V]) MarkedRefs(yield func(key string, v *V) bool) { refs(&t.core, markedEntries, yield) }

// values and refs are functions, because a method also costs a wrapper and a type for each value type.
//
//go:noinline
func values[V any](c *core, order walkOrder, start string, yield func(string, V) bool) {
	walk(c, order, start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

//go:noinline
func refs[V any](c *core, order walkOrder, yield func(string, *V) bool) {
	walk(c, order, "", func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}
