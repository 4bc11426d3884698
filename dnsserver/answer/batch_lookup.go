package answer

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/prefetch"
)

// MaxBatchSize is the largest number of queries in one batch.
const MaxBatchSize = 128

// Batch looks up a batch of queries before the first is answered. A lookup follows a chain of pointers across memory.
// Taking each step for the whole batch, and prefetching for the next step, hides most cache misses.
type Batch struct {
	Asked [MaxBatchSize]BatchQuery // pass as Request.Asked, with the same view

	steered  [MaxBatchSize]steeredQuery
	subjects [MaxBatchSize]sigcache.Subject
	address  [1][]byte
}

// BatchQuery is a parsed query in a batch, with the results of its lookup.
type BatchQuery struct {
	query   wire.Query
	verdict wire.ParseResult
	hash    uint64            // hash of name
	entry   *nameEntry        // of the name or its closest ancestor; nil if unknown
	depth   int               // labels in the entry's name
	steered *steeredQuery     // nil unless a service has made a decision
	subject *sigcache.Subject // set if the answer is one static address that needs signatures
	name    wireName
}

// steeredQuery holds the steering decision for a batch's A or AAAA query for a steered name.
type steeredQuery struct {
	query    *BatchQuery
	service  *snapshot.Service
	packed   *packedService
	place    geo.Prefetch
	client   snapshot.Query
	decision snapshot.Decision
	usage    *setUsage // of the chosen answer set; nil if there is none
}

// Add parses packet as query i of the batch, and prefetches its slot in the name index.
func (b *Batch) Add(v *View, i int, packet []byte) {
	asked := &b.Asked[i]
	asked.parse(packet)
	v.names.table.prefetch(asked.hash)
	if v.names.overflow != nil {
		v.names.overflow.prefetch(asked.hash)
	}
}

// Lookup looks up the first n queries of the batch. clientOf returns a query's Request.Client, and a random number that
// replaces Request.Rand.
func (b *Batch) Lookup(v *View, n int, cache *sigcache.Cache, clientOf func(i int) (netip.Addr, uint64)) {
	names, steered := v.names, 0
	var likely [MaxBatchSize]*nameEntry
	for i := range n {
		likely[i] = names.candidate(b.Asked[i].hash)
		prefetch.Line(likely[i])
	}

	for i := range n {
		asked := &b.Asked[i]
		if asked.verdict != wire.OK || !asked.findEntry(names, likely[i]) {
			continue
		}

		switch s, q := asked.entry, &asked.query; {
		case s.service > 0 && (q.Type == dnszone.TypeA || q.Type == dnszone.TypeAAAA):
			v.snapshot.PrefetchService(s.service - 1)
			client, rand := clientOf(i)
			fillClientQuery(&b.steered[steered].client, &q.Subnet, client, rand)
			b.steered[steered].query, b.steered[steered].usage = asked, nil
			steered++
		case s.flags&hasLinkedCNAME != 0:
			prefetch.Line(names.entry(s.cnameTarget()))
			s.prefetchPacked()
		case s.flags&hasSingleA == 0 || q.Type != dnszone.TypeA:
			s.prefetchPacked()
		case q.DO:
			b.prepareSubject(v, cache, asked, &b.subjects[i])
		}
	}
	decideAll(v, b.steered[:steered])
}

// findEntry sets a.entry to the entry of the name or its closest ancestor, and reports whether it is the name's own.
// likely is the result of nameIndex.candidate.
func (a *BatchQuery) findEntry(names *nameIndex, likely *nameEntry) bool {
	if likely != nil && (likely.owner == nil || !likely.hasName(a.name.suffix(0), names)) {
		likely = names.find(a.name.suffix(0), a.hash)
	}

	a.entry = likely
	a.depth = a.name.labels
	if likely == nil {
		a.entry, a.depth = names.closestAncestor(&a.name)
	}
	return likely != nil
}

// decideAll makes the steering decision for each query, in stages that prefetch for the next.
func decideAll(v *View, list []steeredQuery) {
	for i := range list {
		s := &list[i]
		s.service = v.snapshot.Services.At(s.query.entry.service - 1)
		prefetch.Lines(s.service, 2)
	}

	for i := range list {
		s := &list[i]
		s.packed = packedOf(s.service)
		prefetch.Line(s.packed)
		s.place.Start(s.service.Classes(), s.client.Client)
	}

	for i := range list {
		list[i].place.Cell()
	}

	for i := range list {
		list[i].place.Runs()
	}

	for i := range list {
		s, ok := &list[i], false
		if s.client.Kind, ok = s.packed.kind(s.query.query.Type); !ok {
			continue
		}
		s.decision = s.service.Decide(&s.client)
		s.query.steered = s
		if s.decision.Set >= 0 {
			s.usage = &s.packed.usage[s.decision.Set]
			prefetch.Line(s.usage)
		}
	}
}

// prepareSubject fills subject with the single static address that answers a query, and prefetches its slot in the
// signature cache. It does nothing unless Meridian signs the zone.
func (b *Batch) prepareSubject(v *View, cache *sigcache.Cache, asked *BatchQuery, subject *sigcache.Subject) {
	s := asked.entry
	if security := v.names.zones[s.zone].security; security != nil && security.keys != nil {
		b.address[0], asked.subject = s.address[:], subject
		subject.Set(security.keys, asked.name.suffix(0), dnszone.RRset{Type: dnszone.TypeA, TTL: s.ttl, Data: b.address[:]})
		cache.PrefetchSlot(subject)
	}
}

// PrefetchSignatures prefetches the signatures for query i. Call it a few answers earlier: prefetching for the whole batch at once
// would issue too many loads.
func (b *Batch) PrefetchSignatures(i int, cache *sigcache.Cache) {
	switch asked := &b.Asked[i]; {
	case !asked.query.DO:
	case asked.subject != nil:
		cache.PrefetchEntry(asked.subject)
	case asked.steered != nil && asked.steered.usage != nil:
		asked.steered.usage.signatures.Prefetch()
	}
}

// Release clears the references of the first n queries, so that the leftovers of a large batch do not keep an old view
// in memory.
func (b *Batch) Release(n int) {
	for i := range n {
		b.Asked[i].entry = nil
		if b.Asked[i].subject != nil {
			b.subjects[i].ReleaseKeys()
		}
	}
	b.address[0] = nil
	for i := 0; i < n && b.steered[i].query != nil; i++ {
		b.steered[i] = steeredQuery{}
	}
}
