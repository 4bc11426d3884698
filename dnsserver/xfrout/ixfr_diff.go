package xfrout

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An IXFR may change as many RRsets as the zone has records, within these bounds. Beyond that, AXFR is cheaper.
const (
	minChangeLimit = 1000
	maxChangeLimit = 500_000
)

// yieldEvery is how many RRsets are compared before other transfers get the CPU slot.
const yieldEvery = 4096

// rrsetChange holds an RRset before and after a change. The side on which it does not exist is zero.
type rrsetChange [2]sign.Entry

// diffZones returns the RRsets whose records or signatures differ between two versions. ok is false if so many differ
// that an AXFR is cheaper.
func diffZones(old, next *zoneContent, cpu cpuSlots) (changes []rrsetChange, ok bool) {
	if old.signer != next.signer && (old.signer == nil || !old.signer.Same(next.signer)) {
		return nil, false
	}

	limit := min(max(next.zone.Records, minChangeLimit), maxChangeLimit)
	before, after := changedExcerpts(old, next, limit)
	m := matcher{old: old, next: next, unpaired: map[rrsetID]rrsetChange{}}
	pull, stop := iter.Pull(old.entries(before))
	defer stop()

	compared := 0
	for e := range next.entries(after) {
		if was, more := pull(); more {
			m.add(0, was)
		}

		m.add(1, e)
		compared++
		if compared%yieldEvery == 0 {
			cpu.release()
			cpu.acquire()
		}
		if m.size() > limit {
			return nil, false
		}
	}

	for was, more := pull(); more && m.size() <= limit; was, more = pull() {
		m.add(0, was)
	}
	return m.result(), m.size() <= limit
}

// rrsetID identifies an RRset within a zone.
type rrsetID struct {
	owner dnszone.Name
	typ   uint16
}

// matcher pairs the entries of two streams that are in nearly the same order, and keeps those that differ.
type matcher struct {
	old, next *zoneContent
	unpaired  map[rrsetID]rrsetChange // seen on one side so far
	differing []rrsetChange
}

// size returns the number of RRsets that are unpaired or differ.
func (m *matcher) size() int { return len(m.unpaired) + len(m.differing) }

// add adds an entry from the old (side 0) or new (side 1) version, and compares it with its counterpart if that has
// been seen.
func (m *matcher) add(side int, e sign.Entry) {
	id := rrsetID{e.Owner, e.Set.Type}
	c, paired := m.unpaired[id]
	c[side] = e
	if !paired {
		m.unpaired[id] = c
		return
	}

	delete(m.unpaired, id)
	renewed := e.Signed && m.old.SignedAt != m.next.SignedAt && m.old.signer.Window(e.Owner, m.old.at) != m.next.signer.Window(e.Owner, m.next.at)
	if renewed || c[0].Signed != c[1].Signed || !sameSet(c[0].Set, c[1].Set) {
		m.differing = append(m.differing, c)
	}
}

// result returns the changes in sorted order, so that all nodes send the same bytes.
func (m *matcher) result() []rrsetChange {
	changes := slices.AppendSeq(m.differing, maps.Values(m.unpaired))
	slices.SortFunc(changes, func(a, b rrsetChange) int {
		return cmp.Or(
			cmp.Compare(cmp.Or(a[0].Owner, a[1].Owner), cmp.Or(b[0].Owner, b[1].Owner)),
			cmp.Compare(cmp.Or(a[0].Set.Type, a[1].Set.Type), cmp.Or(b[0].Set.Type, b[1].Set.Type)))
	})
	return changes
}

// sameSet reports whether two RRsets have the same type, TTL and records, in the same order.
func sameSet(a, b dnszone.RRset) bool {
	return a.Type == b.Type && a.TTL == b.TTL && slices.EqualFunc(a.Data, b.Data, bytes.Equal)
}

// changedExcerpts reduces two versions to the names that differ, so that a failover or an edit costs the same in any
// size of zone. It returns the whole zones if other names are affected too, through their signatures or the denial
// chain.
func changedExcerpts(old, next *zoneContent, limit int) (before, after *dnszone.Zone) {
	keys, ok := next.ChangedKeys(old.Version)
	signed := next.signer != nil
	if !ok || (signed && (old.SignedAt != next.SignedAt || !sameChain(old, next))) {
		return old.zone, next.zone
	}

	before, after = dnszone.New(next.Zone), dnszone.New(next.Zone)
	sameType := func(a, b dnszone.RRset) bool { return a.Type == b.Type }
	for _, key := range keys {
		was, is := setsAt(old.zone, key), setsAt(next.zone, key)
		if slices.EqualFunc(was, is, sameSet) {
			continue
		}
		if (signed && !slices.EqualFunc(was, is, sameType)) || after.Owners.Len() > limit {
			return old.zone, next.zone
		}

		// Include the ancestors, because a delegation determines whether the name is signed.
		for name := dnszone.NameOfKey(key); len(name) >= len(next.Zone) && !after.Owners.Has(name.Key()); name = name.Parent() {
			before.Owners.Set(name.Key(), &dnszone.Owner{RRsets: setsAt(old.zone, name.Key())})
			after.Owners.Set(name.Key(), &dnszone.Owner{RRsets: setsAt(next.zone, name.Key())})
		}
	}

	return before, after
}

// sameChain reports whether two signed versions have the same kind of denial records, with the same TTL.
func sameChain(a, b *zoneContent) bool {
	ttl := func(soa dnszone.RRset) uint32 { return min(soa.TTL, be.Uint32(soa.Data[0][len(soa.Data[0])-4:])) }
	return a.Signing().Denial == b.Signing().Denial && ttl(a.SOA()) == ttl(b.SOA())
}

// setsAt returns the RRsets of the name with the given sort key, or nil.
func setsAt(z *dnszone.Zone, key string) []dnszone.RRset {
	if o, ok := z.Owners.Get(key); ok {
		return o.RRsets
	}
	return nil
}
