package cowtree

import (
	"slices"
	"sort"
	"sync"

	"github.com/tidwall/btree"
)

// core implements Tree without a type parameter, so that it is compiled once. Its methods are not inlined, because the
// compiler would then copy them into each instance of Tree.
type core struct {
	copyMu  *sync.Mutex // copying writes a mark into the source, which only set and delete read
	entries btree.Map[string, entry]
	marked  btree.Map[string, entry]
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
func (c *core) init(hash func(key string, v any) uint64) {
	c.copyMu = new(sync.Mutex)
	c.hash = hash
	c.last = new(logEntry)
}

//go:noinline
func (c *core) copyTo(dst *core) {
	c.copyMu.Lock()
	defer c.copyMu.Unlock()

	*dst = core{
		copyMu:  new(sync.Mutex),
		entries: *c.entries.IsoCopy(),
		marked:  *c.marked.IsoCopy(),
		sum:     c.sum,
		hash:    c.hash,
		last:    c.last,
		older:   c.older,
	}
}

// get returns the pointer that is stored under key, or nil.
//
//go:noinline
func (c *core) get(key string) any {
	e, _ := c.entries.Get(key)
	return e.v
}

//go:noinline
func (c *core) has(key string) bool {
	_, ok := c.entries.Get(key)
	return ok
}

//go:noinline
func (c *core) set(key string, v any, hash uint64, marked bool) {
	if old, ok := c.entries.Set(key, entry{v}); ok {
		c.sum -= c.hash(key, old.v)
		c.marked.Delete(key)
	}
	if marked {
		c.marked.Set(key, entry{v})
	}

	c.sum += hash
	c.logChange(key)
}

//go:noinline
func (c *core) load(key string, v any) { c.entries.Load(key, entry{v}) }

//go:noinline
func (c *core) delete(key string) bool {
	old, ok := c.entries.Delete(key)
	if ok {
		c.sum -= c.hash(key, old.v)
		c.marked.Delete(key)
		c.logChange(key)
	}
	return ok
}

//go:noinline
func (c *core) lastKey() (key string, ok bool) {
	key, _, ok = c.entries.Max()
	return key, ok
}

//go:noinline
func (c *core) rank(key string) int {
	return sort.Search(c.entries.Len(), func(i int) bool {
		at, _, _ := c.entries.GetAt(i)
		return at >= key
	})
}

//go:noinline
func (c *core) compactFrom(key string) {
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
func (c *core) walk(order walkOrder, start string, yield func(string, entry) bool) {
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
func (c *core) logChange(key string) {
	next := &logEntry{key: key, prev: c.last, depth: c.last.depth + 1}
	if next.depth == maxLogLength {
		c.older = c.last
		next = &logEntry{key: key}
	}
	c.last = next
}

//go:noinline
func (c *core) since(earlier *core) (keys []string, ok bool) {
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
func (c *core) touched(earlier *core) []string {
	if earlier.entries.Len() == c.entries.Len() && earlier.sum == c.sum {
		return nil
	}

	keys, ok := c.since(earlier)
	if !ok {
		return c.diffKeys(earlier)
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// diffKeys returns the sorted keys whose values the two trees do not share.
func (c *core) diffKeys(other *core) (keys []string) {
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
