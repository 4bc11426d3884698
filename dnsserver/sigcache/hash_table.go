package sigcache

import (
	"bytes"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	numShards     = 256
	entryOverhead = 112 // bytes for the entry itself and its slots
	smallLines    = 4   // cache lines of a smallEntry
)

// entry holds the signatures of one RRset for one validity period. Only used and evicted ever change.
type entry struct {
	keys         *Keys
	data         []byte // the subject's content up to split, then the signatures
	start, renew int64
	split        int32
	hash         uint32
	used         atomic.Bool // found since it was made, or since the last eviction
	evicted      atomic.Bool // Sweep will not renew it, so bookmarks must ignore it
}

// smallEntry is an entry with inline space for a typical address and its signature, so that a lookup has one cache miss
// instead of two.
type smallEntry struct {
	entry
	inline [192]byte
}

// newEntry copies content and signatures into an entry, with a single allocation if they are small.
func newEntry(content []byte, signatures Signatures) *entry {
	if len(content)+len(signatures) > len(smallEntry{}.inline) {
		return &entry{data: slices.Concat(content, signatures), split: int32(len(content))}
	}
	e := new(smallEntry)
	e.data = append(append(e.inline[:0], content...), signatures...)
	e.split = int32(len(content))
	return &e.entry
}

// content returns the part of the entry's data that precedes the signatures and identifies what they cover.
func (e *entry) content() []byte        { return e.data[:e.split:e.split] }
func (e *entry) signatures() Signatures { return e.data[e.split:] }

// size returns the entry's memory use in bytes, including overhead.
func (e *entry) size() int { return cap(e.data) + entryOverhead }

// validFor reports whether the entry's signatures were made with equivalent keys and are to be served at the given
// time.
func (e *entry) validFor(keys *Keys, at int64) bool {
	return e.start <= at && at < e.renew && e.keys.Same(keys)
}

// use returns the signatures, and marks them as in use.
func (e *entry) use() Signatures {
	if !e.used.Load() { // always storing would bounce the cache line between workers
		e.used.Store(true)
	}
	return e.signatures()
}

// table is a hash table whose readers take no lock. It is sharded so that growing or evicting is brief.
type table struct {
	limit  int64
	shards [numShards]shard
	size   atomic.Int64
}

// shard uses linear probing. Writers fill empty slots, or replace all slots at once.
type shard struct {
	slots atomic.Pointer[slots]

	mu          sync.Mutex
	count, size int
}

// slots is a shard's slot array. Its length is a power of two, and it is at most half full.
type slots []slot

// slot repeats its entry's hash, so that probing reads no other entries. hash is valid once entry is set.
type slot struct {
	entry atomic.Pointer[entry]
	hash  uint32
}

// at returns the slot for a hash after the given number of probes.
func (s slots) at(hash, probe uint32) *slot {
	return &s[(hash/numShards+probe)&uint32(len(s)-1)]
}

// find returns the entry for s that is valid at the given time, or nil.
func (t *table) find(s *Subject, at int64) *entry {
	hash := s.hash
	slots := t.shards[hash%numShards].slots.Load()
	if slots == nil {
		return nil
	}

	for probe := uint32(0); ; probe++ {
		slot := slots.at(hash, probe)
		e := slot.entry.Load()
		if e == nil || (slot.hash == hash && e.validFor(s.keys, at) && bytes.Equal(e.content(), s.content)) {
			return e
		}
	}
}

// put adds an entry, first evicting others or growing its shard if necessary.
func (t *table) put(e *entry) {
	sh := &t.shards[e.hash%numShards]

	sh.mu.Lock()
	defer sh.mu.Unlock()

	if limit := int(t.limit / numShards); sh.size+e.size() > limit {
		t.rebuild(sh, sh.evictTo(limit*3/4))
	} else if slots := sh.slots.Load(); slots == nil || 2*sh.count >= len(*slots) {
		t.rebuild(sh, slices.Collect(sh.all))
	}

	sh.add(*sh.slots.Load(), e)
	t.size.Add(int64(e.size()))
}

// removeIf removes the entries of a shard for which gone returns true. It takes the lock only if there are any.
func (t *table) removeIf(sh *shard, gone func(*entry) bool) {
	for e := range sh.all {
		if gone(e) {
			sh.mu.Lock()
			t.rebuild(sh, slices.DeleteFunc(slices.Collect(sh.all), gone))
			sh.mu.Unlock()
			return
		}
	}
}

// rebuild replaces a shard's entries, and leaves space for at least one more. The caller must hold sh.mu.
func (t *table) rebuild(sh *shard, entries []*entry) {
	next, before := make(slots, 2<<bits.Len(uint(len(entries)))), sh.size
	sh.count, sh.size = 0, 0
	for _, e := range entries {
		sh.add(next, e)
	}
	sh.slots.Store(&next)
	t.size.Add(int64(sh.size - before))
}

// add stores e in its first free slot of to, and updates the shard's totals.
func (sh *shard) add(to slots, e *entry) {
	probe := uint32(0)
	for to.at(e.hash, probe).entry.Load() != nil {
		probe++
	}
	slot := to.at(e.hash, probe)
	slot.hash = e.hash
	slot.entry.Store(e)
	sh.count, sh.size = sh.count+1, sh.size+e.size()
}

// all yields the shard's entries, without locking.
func (sh *shard) all(yield func(*entry) bool) {
	if slots := sh.slots.Load(); slots != nil {
		for i := range *slots {
			if e := (*slots)[i].entry.Load(); e != nil && !yield(e) {
				return
			}
		}
	}
}

// evictTo chooses and returns the entries to keep within limit bytes, preferring those used since the last eviction. It
// marks the others as evicted.
func (sh *shard) evictTo(limit int) []*entry {
	entries := slices.Collect(sh.all)

	// In slot order the survivors would pile up at the start of the shard.
	rand.Shuffle(len(entries), func(i, j int) { entries[i], entries[j] = entries[j], entries[i] })
	used := 0
	for i, e := range entries {
		if e.used.Swap(false) {
			entries[used], entries[i] = e, entries[used]
			used++
		}
	}

	for i, e := range entries {
		limit -= e.size()
		if limit < 0 {
			for _, e := range entries[i:] {
				e.evicted.Store(true)
			}
			return entries[:i]
		}
	}
	return entries
}
