package sigcache

import (
	"bytes"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy/prefetch"
)

// Bookmark leads to the signatures of one record set without hashing it. Its holder must always use it for the same
// type, original TTL and records. The owner and keys may vary. It is safe for concurrent use.
type Bookmark struct{ entry atomic.Pointer[entry] }

// Prefetch starts to load what Find will read.
func (b *Bookmark) Prefetch() {
	if e := b.entry.Load(); e != nil {
		prefetch.Lines(e, smallLines)
	}
}

// Find is [Cache.Find] for the set that was marked.
func (b *Bookmark) Find(keys *Keys, owner []byte, now int64) (Signatures, bool) {
	if e := b.entry.Load(); e != nil && !e.evicted.Load() && e.serves(keys, now) && bytes.HasPrefix(e.data, owner) {
		return e.use(), true
	}
	return nil, false
}

// Mark is Find, and points a bookmark at the result. A bookmark keeps its signatures in memory after eviction, so a
// cache that is half full clears it instead.
func (c *Cache) Mark(b *Bookmark, s *Subject, now int64) (Signatures, bool) {
	e := c.tableOf(s).find(s, now)
	if e == nil {
		return nil, false
	}
	if c.Roomy() {
		b.entry.Store(e)
	} else if b.entry.Load() != nil {
		b.entry.Store(nil)
	}
	return e.use(), true
}
