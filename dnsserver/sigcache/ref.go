package sigcache

import (
	"bytes"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy/base/prefetch"
)

// Bookmark points to the cached signatures of one RRset, to find them without hashing it. Its holder must always use it
// for the same type, original TTL and records. The owner and keys may vary. It is safe for concurrent use.
type Bookmark struct{ entry atomic.Pointer[entry] }

// Prefetch starts loading the bookmarked entry into the CPU cache.
func (b *Bookmark) Prefetch() {
	if e := b.entry.Load(); e != nil {
		prefetch.Lines(e, smallLines)
	}
}

// Find is like [Cache.Find], for the bookmarked RRset. It fails if the entry was evicted, or has another owner, other
// keys or another period.
func (b *Bookmark) Find(keys *Keys, owner []byte, now int64) (Signatures, bool) {
	if e := b.entry.Load(); e != nil && !e.evicted.Load() && e.validFor(keys, now) && bytes.HasPrefix(e.data, owner) {
		return e.use(), true
	}
	return nil, false
}

// FindAndBookmark is like Find, but also points b at the result. A bookmark keeps its signatures in memory after eviction, so a
// cache that is half full clears b instead.
func (c *Cache) FindAndBookmark(b *Bookmark, s *Subject, now int64) (Signatures, bool) {
	e := c.tableOf(s).find(s, now)
	if e == nil {
		return nil, false
	}

	if c.HasSpareCapacity() {
		b.entry.Store(e)
	} else if b.entry.Load() != nil {
		b.entry.Store(nil)
	}
	return e.use(), true
}
