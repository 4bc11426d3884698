package cowtree

import (
	"slices"
	"sort"
	"sync"

	"github.com/tidwall/btree"
)

// Tree is a copy-on-write B-tree from strings to pointers, in byte order of the keys. It keeps a running hash of its
// content. Each [Table] embeds one.
//
// The B-trees are held as any, and the functions that use them are not inlined. Each package that uses a Tree would
// otherwise compile all of their methods again.
type Tree struct {
	content any // *content
	marked  any // *entryMap, or nil until a value is marked
	index   index
	size    int
	sum     uint64
	hash    func(key string, v any) uint64
	intern  func(v any)      // optional; see InternWith
	mark    func(v any) bool // optional; see MarkWith
	last    *logEntry
	older   *logEntry // the newest entry of the previous segment of the change log
}

type entryMap = btree.Map[string, entry]

// content holds what each copy of a Tree needs for itself, in one allocation.
type content struct {
	copyMu  sync.Mutex // copying writes a mark into the source, which only set and Delete read
	entries entryMap
}

func entries(c *Tree) *entryMap { return &c.content.(*content).entries }

func (c *Tree) tree() *Tree { return c }

// entry wraps a pointer to a value, to hide the value's methods from the B-tree. The B-tree calls a value's Copy
// method, which a zone has, whenever it copies the node that holds it. Unchanged values would then lose their identity.
type entry struct{ v any }

// logEntry records a key that was set or deleted, in a linked list from newest to oldest. The list is cut every
// maxLogLength entries, so that it does not retain every key forever. The tree also keeps the segment before the last
// cut, so that the latest maxLogLength changes are always available.
type logEntry struct {
	key   string
	prev  *logEntry
	depth int
}

const maxLogLength = 4096

//go:noinline
func initTree(c *Tree, hash func(key string, v any) uint64) {
	c.content = new(content)
	c.hash = hash
	c.last = new(logEntry)
}

// Copy implements [Table.Copy].
//
//go:noinline
func Copy(c *Tree) Tree {
	from := c.content.(*content)
	from.copyMu.Lock()
	defer from.copyMu.Unlock()

	dst := *c
	dst.content = &content{entries: *from.entries.IsoCopy()}
	dst.index = c.index.copy()
	if marked, ok := c.marked.(*entryMap); ok {
		dst.marked = marked.IsoCopy()
	}
	return dst
}

// get returns the pointer that is stored under key, or nil.
//
//go:noinline
func get(c *Tree, key string) any {
	e, _ := entries(c).Get(key)
	return e.v
}

// Has reports whether the tree has the key.
//
//go:noinline
func (c *Tree) Has(key string) bool {
	_, ok := entries(c).Get(key)
	return ok
}

// Set implements [Table.Set]. It retains v, which points to the value.
func Set(c *Tree, key string, v any) {
	prepare(c, v)
	set(c, key, v, c.hash(key, v))
}

// prepare interns the value that v points to.
func prepare(c *Tree, v any) {
	if c.intern != nil {
		c.intern(v)
	}
}

//go:noinline
func set(c *Tree, key string, v any, hash uint64) {
	if old, ok := entries(c).Set(key, entry{v}); ok {
		forget(c, key, old.v)
	}

	if c.mark != nil && c.mark(v) {
		if c.marked == nil {
			c.marked = new(entryMap)
		}
		c.marked.(*entryMap).Set(key, entry{v})
	}

	c.index.add(key, v)
	c.size++
	c.sum += hash
	logChange(c, key)
}

// forget takes a replaced or deleted value out of the totals and indexes.
func forget(c *Tree, key string, v any) {
	c.size--
	c.sum -= c.hash(key, v)
	c.index.remove(key, v)
	if marked, ok := c.marked.(*entryMap); ok {
		marked.Delete(key)
	}
}

//go:noinline
func load(c *Tree, key string, v any) {
	entries(c).Load(key, entry{v})
	c.size = entries(c).Len()
}

// Delete removes an entry, and reports whether it existed.
//
//go:noinline
func (c *Tree) Delete(key string) bool {
	old, ok := entries(c).Delete(key)
	if ok {
		forget(c, key, old.v)
		logChange(c, key)
	}
	return ok
}

// LastKey returns the highest key. ok is false if the tree is empty.
//
//go:noinline
func (c *Tree) LastKey() (key string, ok bool) {
	key, _, ok = entries(c).Max()
	return key, ok
}

// Rank returns the number of entries that sort before key.
//
//go:noinline
func (c *Tree) Rank(key string) int {
	return sort.Search(entries(c).Len(), func(i int) bool {
		at, _, _ := entries(c).GetAt(i)
		return at >= key
	})
}

// Len returns the number of entries.
func (c *Tree) Len() int { return c.size }

// Sum returns the hash of the content. It does not depend on the order of the changes that produced the content.
func (c *Tree) Sum() uint64 { return c.sum }

// AddToSum adds the hash of an entry that was added with Load.
func (c *Tree) AddToSum(hash uint64) { c.sum += hash }

// Compact halves the memory of a tree that was filled in order. Each split leaves a node with an array that is
// half unused. Writing to a copy of the tree moves each node to an array of its own size.
func (c *Tree) Compact() { c.CompactFrom("") }

// CompactFrom is like Compact, but only for the entries from key on.
//
//go:noinline
func (c *Tree) CompactFrom(key string) {
	*entries(c) = *entries(c).IsoCopy()
	entries(c).AscendMut(key, func(string, entry) bool { return true })
}

// A walkOrder selects the entries that walk visits, and their order.
type walkOrder int

const (
	markedEntries walkOrder = iota
	ascending               // from a start key
	descending              // from a start key
)

//go:noinline
func walk(c *Tree, order walkOrder, start string, yield func(string, entry) bool) {
	switch order {
	case markedEntries:
		if marked, ok := c.marked.(*entryMap); ok {
			marked.Scan(yield)
		}
	case ascending:
		if start == "" {
			entries(c).Scan(yield)
		} else {
			entries(c).Ascend(start, yield)
		}
	case descending:
		entries(c).Descend(start, yield)
	}
}

// logChange records that a key was set or deleted.
func logChange(c *Tree, key string) {
	next := &logEntry{key: key, prev: c.last, depth: c.last.depth + 1}
	if next.depth == maxLogLength {
		c.older = c.last
		next = &logEntry{key: key}
	}
	c.last = next
}

// Since implements [Table.Since].
//
//go:noinline
func Since(c *Tree, earlier *Tree) (keys []string, ok bool) {
	for _, at := range []*logEntry{c.last, c.older} {
		for ; at != nil; at = at.prev {
			if at == earlier.last {
				return keys, true
			}
			keys = append(keys, at.key)
		}
	}
	return nil, false
}

// Touched implements [Table.Touched].
//
//go:noinline
func Touched(c *Tree, earlier *Tree) []string {
	if earlier.size == c.size && earlier.sum == c.sum {
		return nil
	}

	keys, ok := Since(c, earlier)
	if !ok {
		return diffKeys(c, earlier)
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// diffKeys returns the sorted keys whose values the two trees do not share.
func diffKeys(c *Tree, other *Tree) (keys []string) {
	a, b := entries(c).Iter(), entries(other).Iter()
	for inA, inB := a.First(), b.First(); inA || inB; {
		switch {
		case !inB || (inA && a.Key() < b.Key()):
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
