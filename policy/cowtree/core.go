package cowtree

import (
	"slices"
	"sort"
	"sync"

	"github.com/tidwall/btree"
)

// core implements Tree without a type parameter, so that it is compiled once. Whatever Tree does not export is a
// function, because each promoted method costs a wrapper for each value type. go:noinline keeps the compiler from
// copying the logic into each instance of Tree.
type core struct {
	copyMu  *sync.Mutex // copying writes a mark into the source, which only set and Delete read
	entries btree.Map[string, entry]
	marked  btree.Map[string, entry]
	index   index
	sum     uint64
	hash    func(key string, v any) uint64
	last    *logEntry
	older   *logEntry // the newest entry of the previous segment of the change log
}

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
func initCore(c *core, hash func(key string, v any) uint64) {
	c.copyMu = new(sync.Mutex)
	c.hash = hash
	c.last = new(logEntry)
}

//go:noinline
func copyTo(c *core, dst *core) {
	c.copyMu.Lock()
	defer c.copyMu.Unlock()

	*dst = core{
		copyMu:  new(sync.Mutex),
		entries: *c.entries.IsoCopy(),
		marked:  *c.marked.IsoCopy(),
		index:   c.index.copy(),
		sum:     c.sum,
		hash:    c.hash,
		last:    c.last,
		older:   c.older,
	}
}

// get returns the pointer that is stored under key, or nil.
//
//go:noinline
func get(c *core, key string) any {
	e, _ := c.entries.Get(key)
	return e.v
}

// Has reports whether the tree has the key.
//
//go:noinline
func (c *core) Has(key string) bool {
	_, ok := c.entries.Get(key)
	return ok
}

//go:noinline
func set(c *core, key string, v any, hash uint64, marked bool) {
	if old, ok := c.entries.Set(key, entry{v}); ok {
		c.sum -= c.hash(key, old.v)
		c.marked.Delete(key)
		c.index.remove(key, old.v)
	}
	if marked {
		c.marked.Set(key, entry{v})
	}

	c.index.add(key, v)
	c.sum += hash
	logChange(c, key)
}

//go:noinline
func load(c *core, key string, v any) { c.entries.Load(key, entry{v}) }

// Delete removes an entry, and reports whether it existed.
//
//go:noinline
func (c *core) Delete(key string) bool {
	old, ok := c.entries.Delete(key)
	if ok {
		c.sum -= c.hash(key, old.v)
		c.marked.Delete(key)
		c.index.remove(key, old.v)
		logChange(c, key)
	}
	return ok
}

// LastKey returns the highest key. ok is false if the tree is empty.
//
//go:noinline
func (c *core) LastKey() (key string, ok bool) {
	key, _, ok = c.entries.Max()
	return key, ok
}

// Rank returns the number of entries that sort before key.
//
//go:noinline
func (c *core) Rank(key string) int {
	return sort.Search(c.entries.Len(), func(i int) bool {
		at, _, _ := c.entries.GetAt(i)
		return at >= key
	})
}

// Len returns the number of entries.
func (c *core) Len() int { return c.entries.Len() }

// Sum returns the hash of the content. It does not depend on the order of the changes that produced the content.
func (c *core) Sum() uint64 { return c.sum }

// AddToSum adds the hash of an entry that was added with Load.
func (c *core) AddToSum(hash uint64) { c.sum += hash }

// Compact halves the memory of a tree that was filled in order. Each split leaves a node with an array that is
// half unused. Writing to a copy of the tree moves each node to an array of its own size.
func (c *core) Compact() { c.CompactFrom("") }

// CompactFrom is like Compact, but only for the entries from key on.
//
//go:noinline
func (c *core) CompactFrom(key string) {
	c.entries = *c.entries.IsoCopy()
	c.entries.AscendMut(key, func(string, entry) bool { return true })
}

// A walkOrder selects the entries that walk visits, and their order.
type walkOrder int

const (
	allEntries walkOrder = iota
	markedEntries
	ascending  // from a start key
	descending // from a start key
)

//go:noinline
func walk(c *core, order walkOrder, start string, yield func(string, entry) bool) {
	switch order {
	case allEntries:
		c.entries.Scan(yield)
	case markedEntries:
		c.marked.Scan(yield)
	case ascending:
		c.entries.Ascend(start, yield)
	case descending:
		c.entries.Descend(start, yield)
	}
}

// logChange records that a key was set or deleted.
func logChange(c *core, key string) {
	next := &logEntry{key: key, prev: c.last, depth: c.last.depth + 1}
	if next.depth == maxLogLength {
		c.older = c.last
		next = &logEntry{key: key}
	}
	c.last = next
}

//go:noinline
func since(c *core, earlier *core) (keys []string, ok bool) {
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

//go:noinline
func touched(c *core, earlier *core) []string {
	if earlier.entries.Len() == c.entries.Len() && earlier.sum == c.sum {
		return nil
	}

	keys, ok := since(c, earlier)
	if !ok {
		return diffKeys(c, earlier)
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// diffKeys returns the sorted keys whose values the two trees do not share.
func diffKeys(c *core, other *core) (keys []string) {
	a, b := c.entries.Iter(), other.entries.Iter()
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
