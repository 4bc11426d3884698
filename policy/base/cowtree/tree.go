// Package cowtree implements the copy-on-write B-tree that holds every table of the state and the names of every zone.
// It knows nothing of the values that it stores. Start reading at [Table].
//
// The compiler builds every method of a generic type again in each package that can reach the type (golang/go#56718).
// So [Tree] has no type parameter, and the typed tables are ordinary types that the command in gen writes.
package cowtree

import "reflect"

// Table is the interface of T, a pointer to a generated table whose values have type V. Use it only as a constraint.
//
// A published table is frozen: any goroutine may read or copy it, and none may call Set or Delete on it.
type Table[T, V any] interface {
	comparable
	untyped

	// Copy returns a table with the same content that may be modified. It takes constant time.
	Copy() T
	// Get returns the value for a key, and whether there is one.
	Get(key string) (V, bool)
	// Ref returns a pointer to the value for a key, or nil. All copies share the value, so the caller must not modify it.
	Ref(key string) *V
	// Set adds or replaces an entry.
	Set(key string, v V)
	// Since returns the keys that were set or deleted since an earlier copy, possibly with duplicates. ok is false if the
	// tables are unrelated, or if the change log does not reach back that far.
	Since(earlier T) (keys []string, ok bool)
	// Touched returns the sorted keys whose values may differ from those of an earlier table.
	Touched(earlier T) []string
	// All iterates over the entries in key order: for key, v := range t.All.
	All(yield func(string, V) bool)
	// Ascend calls yield for the entries in key order, beginning at the first key that is not below start.
	Ascend(start string, yield func(string, V) bool)
	// Descend calls yield for the entries in reverse key order, beginning at the last key that is not above start.
	Descend(start string, yield func(string, V) bool)
	// Refs is like All, but does not copy the values. The caller must not modify them.
	Refs(yield func(string, *V) bool)
	// MarkedRefs is like Refs, but visits only the entries that the function given to [MarkWith] selects.
	MarkedRefs(yield func(string, *V) bool)
}

// untyped has the methods that a table gets from the [Tree] that it embeds.
type untyped interface {
	Has(key string) bool
	Delete(key string) bool
	Len() int
	Sum() uint64

	tree() *Tree
}

// New returns an empty table that hashes its entries with hash.
func New[T Table[T, V], V any](hash func(key string, v V) uint64) T {
	t := reflect.New(reflect.TypeFor[T]().Elem()).Interface().(T)
	initTree(t.tree(), func(key string, v any) uint64 { return hash(key, *v.(*V)) })
	return t
}

// InternWith makes a table pass each new value to intern, which may replace parts of it with shared copies to save
// memory. The value must stay equal. Call it before adding entries.
func InternWith[T Table[T, V], V any](t T, intern func(v *V)) {
	t.tree().intern = func(v any) { intern(v.(*V)) }
}

// MarkWith makes a table index the values for which mark returns true, for MarkedRefs. Call it before adding entries.
func MarkWith[T Table[T, V], V any](t T, mark func(v *V) bool) {
	t.tree().mark = func(v any) bool { return mark(v.(*V)) }
}

// Prepare returns v in the form that a table stores, for SetPrepared. Hash the result and not v: equal values may be
// encoded differently, as 0 and -0 are.
func Prepare[T Table[T, V], V any](t T, v V) *V {
	prepare(t.tree(), &v)
	return &v
}

// SetPrepared is like Set, for a caller that has already hashed the value. v must come from Prepare, and hash must
// equal the result of the table's hash function.
func SetPrepared[T Table[T, V], V any](t T, key string, v *V, hash uint64) {
	set(t.tree(), key, v, hash)
}

// Load adds an entry during a bulk load, and is fastest if key sorts after all others. It retains v, and skips
// interning, marking, hashing and the change log. The caller must pass the entry's hash to AddToSum once v is final.
func Load[T Table[T, V], V any](t T, key string, v *V) { load(t.tree(), key, v) }

// The remaining functions, with Copy, Set, Since and Touched, implement the methods of the generated tables.

// Get implements [Table.Get].
func Get[V any](t *Tree, key string) (v V, ok bool) {
	if p, ok := get(t, key).(*V); ok {
		return *p, true
	}
	return v, false
}

// Ref implements [Table.Ref].
func Ref[V any](t *Tree, key string) *V {
	p, _ := get(t, key).(*V)
	return p
}

// Ascend implements [Table.Ascend].
func Ascend[V any](t *Tree, start string, yield func(string, V) bool) {
	walk(t, ascending, start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Descend implements [Table.Descend].
func Descend[V any](t *Tree, start string, yield func(string, V) bool) {
	walk(t, descending, start, func(key string, e entry) bool { return yield(key, *e.v.(*V)) })
}

// Refs implements [Table.Refs].
func Refs[V any](t *Tree, yield func(string, *V) bool) {
	walk(t, ascending, "", func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}

// MarkedRefs implements [Table.MarkedRefs].
func MarkedRefs[V any](t *Tree, yield func(string, *V) bool) {
	walk(t, markedEntries, "", func(key string, e entry) bool { return yield(key, e.v.(*V)) })
}
