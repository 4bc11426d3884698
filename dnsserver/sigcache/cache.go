// Package sigcache signs RRsets and caches their signatures.
//
// A signature is keyed by what it covers: the keys, the owner, the type, the original TTL and the records. Nothing
// therefore needs invalidating, and one cache serves all views, of which it must know nothing. A lookup takes no lock
// and does not allocate. Times are Unix seconds, and come from the caller. Start reading at [Cache.Find] and
// [Cache.Sign].
package sigcache

import (
	"bytes"
	"hash/maphash"
	"slices"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

var seed = maphash.MakeSeed()

// inventedDivisor reserves 1/inventedDivisor of the cache for names that clients invent.
const inventedDivisor = 32

// Cache holds signatures. It is safe for concurrent use.
type Cache struct {
	unseal         sign.Unseal
	data, invented table
	signed         atomic.Uint64
}

// New returns a cache that holds up to about size bytes.
func New(unseal sign.Unseal, size int64) *Cache {
	c := &Cache{unseal: unseal}
	c.invented.limit = size / inventedDivisor
	c.data.limit = size - c.invented.limit
	return c
}

// Subject identifies an RRset to sign or look up, and the keys to sign it with. Reusing one avoids allocation.
type Subject struct {
	// Invented marks an owner name that the client chose. Such names are unlimited in number, so they evict only each
	// other.
	Invented bool

	hash    uint32 // hash of content
	keys    *Keys
	content []byte // the owner, then the set as dnszone.AppendRRset writes it
	sorted  [][]byte
}

// Set makes s identify an RRset. The owner must be in lower case, and the set's TTL is the original TTL.
func (s *Subject) Set(keys *Keys, owner []byte, set dnszone.RRset) {
	if len(set.Data) > 1 && !slices.IsSortedFunc(set.Data, bytes.Compare) {
		s.sorted = append(s.sorted[:0], set.Data...)
		slices.SortFunc(s.sorted, bytes.Compare)
		set.Data = s.sorted
	}
	s.keys, s.content = keys, dnszone.AppendRRset(append(s.content[:0], owner...), set)
	s.hash = uint32(maphash.Bytes(seed, s.content))
}

// ReleaseKeys drops s's reference to the keys. Call Set before using s again.
func (s *Subject) ReleaseKeys() { s.keys = nil }

// Cost returns the estimated CPU time of signing the RRset.
func (s *Subject) Cost() time.Duration { return s.keys.cost }

// Signatures holds RRSIG records as wire.AppendPacked writes them. Callers must not modify it.
type Signatures []byte

// tableOf returns the table for s. Invented subjects have their own, so they cannot evict the signatures of zone data.
func (c *Cache) tableOf(s *Subject) *table {
	if s.Invented {
		return &c.invented
	}
	return &c.data
}

// Find returns the signatures to serve now, if the cache has them, and marks them as in use.
func (c *Cache) Find(s *Subject, now int64) (Signatures, bool) {
	e := c.tableOf(s).find(s, now)
	if e == nil {
		return nil, false
	}
	return e.use(), true
}

// Has reports whether the cache has the signatures to serve at a time.
func (c *Cache) Has(s *Subject, at int64) bool { return c.tableOf(s).find(s, at) != nil }

// Sign creates, caches and returns the signatures to serve at a time.
func (c *Cache) Sign(s *Subject, at int64) (Signatures, error) {
	signer, err := s.keys.signer(c.unseal, at)
	if err != nil {
		return nil, err
	}

	owner := dnszone.Name(wire.WireName(s.content))
	set, err := dnszone.ParseRRset(s.content[len(owner):])
	if err != nil {
		return nil, err
	}

	records, err := signer.Sign(owner, set, time.Unix(at, 0))
	if err != nil {
		return nil, err
	}

	c.signed.Add(uint64(len(records)))
	window := signer.Window(owner, time.Unix(at, 0))
	e := newEntry(s.content, wire.AppendPacked(make([]byte, 0, 256), dnszone.TypeRRSIG, 0, records))
	e.keys = s.keys
	e.hash = s.hash
	e.start = window.Start
	e.renew = window.Renew
	c.tableOf(s).put(e)
	return e.signatures(), nil
}

// CheckKeys returns an error if the keys cannot be unsealed.
func (c *Cache) CheckKeys(k *Keys, now int64) error {
	_, err := k.signer(c.unseal, now)
	return err
}

// Sweep drops signatures that are due for renewal, or whose keys no longer sign. First it calls renew for each RRset in
// use that needs new signatures by the time soon. current returns a zone's keys, or nil.
func (c *Cache) Sweep(now, soon int64, current func(zone dnszone.Name) *Keys, renew func(*Subject)) {
	outdated := func(e *entry, at int64) bool {
		return e.renew <= at || !e.keys.Same(current(e.keys.signing.Zone))
	}
	for i := range numShards {
		for e := range c.data.shards[i].all {
			if !e.used.Load() || !outdated(e, soon) {
				continue
			}
			if keys := current(e.keys.signing.Zone); keys != nil {
				renew(&Subject{hash: e.hash, keys: keys, content: e.content()})
			}
		}

		for _, t := range []*table{&c.data, &c.invented} {
			t.removeIf(&t.shards[i], func(e *entry) bool { return outdated(e, now) })
		}
	}
}

// SignatureCount returns the number of signatures created so far.
func (c *Cache) SignatureCount() uint64 { return c.signed.Load() }

// Size returns the approximate memory use of the cache in bytes.
func (c *Cache) Size() int64 { return c.data.size.Load() + c.invented.size.Load() }

// HasSpareCapacity reports whether the cache is less than half full, so that presigning evicts nothing.
func (c *Cache) HasSpareCapacity() bool { return c.data.size.Load() < c.data.limit/2 }
