package answer

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/prefetch"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// AheadMost is the largest number of queries in one batch.
const AheadMost = 128

// Ahead looks up a batch of queries before the first is answered. A lookup follows a chain of pointers across memory.
// Taking each step for the whole batch, and prefetching for the next step, hides most cache misses.
type Ahead struct {
	Asked [AheadMost]Asked // pass as Request.Asked, with the same view

	steered  [AheadMost]steeredQuery
	subjects [AheadMost]sigcache.Subject
	address  [1][]byte
}

// Asked is a parsed query in a batch, with the results of its lookup.
type Asked struct {
	query   wire.Query
	verdict wire.Verdict
	sum     uint64            // hash of name
	seat    *seat             // of the name or its closest ancestor; nil if unknown
	depth   int               // labels in the entry's name
	steered *steeredQuery     // nil unless a service has made a decision
	subject *sigcache.Subject // set if the answer is one static address that needs signatures
	name    wireName
}

// steeredQuery holds the steering decision for a batch's A or AAAA query for a steered name.
type steeredQuery struct {
	asked    *Asked
	service  *snapshot.Service
	by       *packed
	place    geo.Prefetch
	client   snapshot.Query
	decision snapshot.Decision
	use      *use // of the chosen answer set; nil if there is none
}

// Look parses packet as query i of the batch, and prefetches its slot in the name index.
func (a *Ahead) Look(v *View, i int, packet []byte) {
	asked := &a.Asked[i]
	asked.read(packet)
	if v.names.table.prefetch(asked.sum); v.names.newer != nil {
		v.names.newer.prefetch(asked.sum)
	}
}

// Reach looks up the first n queries of the batch. clientOf returns a query's Request.Client, and a random number that
// replaces Request.Rand.
func (a *Ahead) Reach(v *View, n int, cache *sigcache.Cache, who func(i int) (netip.Addr, uint64)) {
	names, steered := v.names, 0
	var likely [AheadMost]*seat
	for i := range n {
		likely[i] = names.guess(a.Asked[i].sum)
		prefetch.Line(likely[i])
	}
	for i := range n {
		asked := &a.Asked[i]
		if asked.verdict != wire.OK || !asked.find(names, likely[i]) {
			continue
		}
		switch s, q := asked.seat, &asked.query; {
		case s.service > 0 && (q.Type == policy.TypeA || q.Type == policy.TypeAAAA):
			v.snapshot.PrefetchService(s.service - 1)
			client, rand := who(i)
			describeClient(&a.steered[steered].client, &q.Subnet, client, rand)
			a.steered[steered].asked, a.steered[steered].use = asked, nil
			steered++
		case s.shape&leads != 0:
			prefetch.Line(names.seat(s.target()))
			s.prefetchText()
		case s.shape&oneAddress == 0 || q.Type != policy.TypeA:
			s.prefetchText()
		case q.DO:
			a.describe(v, cache, asked, &a.subjects[i])
		}
	}
	decideAll(v, a.steered[:steered])
}

// findEntry sets a.entry to the entry of the name or its closest ancestor, and reports whether it is the name's own.
// likely is the result of nameIndex.candidate.
func (a *Asked) find(names *names, likely *seat) bool {
	if likely != nil && (likely.owner == nil || !likely.is(a.name.from(0), names)) {
		likely = names.find(a.name.from(0), a.sum)
	}
	if a.seat, a.depth = likely, a.name.labels; likely == nil {
		a.seat, a.depth = names.above(&a.name)
	}
	return likely != nil
}

// decideAll makes the steering decision for each query, in stages that prefetch for the next.
func decideAll(v *View, list []steeredQuery) {
	for i := range list {
		s := &list[i]
		s.service = v.snapshot.Services.At(s.asked.seat.service - 1)
		prefetch.Lines(s.service, 2)
	}
	for i := range list {
		s := &list[i]
		s.by = packedOf(s.service)
		prefetch.Line(s.by)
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
		if s.client.Kind, ok = s.by.kind(s.asked.query.Type); !ok {
			continue
		}
		s.decision = s.service.Decide(&s.client)
		if s.asked.steered = s; s.decision.Set >= 0 {
			s.use = &s.by.uses[s.decision.Set]
			prefetch.Line(s.use)
		}
	}
}

// prepareSubject fills subject with the single static address that answers a query, and prefetches its slot in the
// signature cache. It does nothing unless Meridian signs the zone.
func (a *Ahead) describe(v *View, cache *sigcache.Cache, asked *Asked, subject *sigcache.Subject) {
	s := asked.seat
	if security := v.names.zones[s.zone].security; security != nil && security.keys != nil {
		a.address[0], asked.subject = s.address[:], subject
		subject.Set(security.keys, asked.name.from(0), policy.RRset{Type: policy.TypeA, TTL: s.ttl, Data: a.address[:]})
		cache.PrefetchSlot(subject)
	}
}

// Soon prefetches the signatures for query i. Call it a few answers earlier: prefetching for the whole batch at once
// would issue too many loads.
func (a *Ahead) Soon(i int, cache *sigcache.Cache) {
	switch asked := &a.Asked[i]; {
	case !asked.query.DO:
	case asked.subject != nil:
		cache.PrefetchEntry(asked.subject)
	case asked.steered != nil && asked.steered.use != nil:
		asked.steered.use.signatures.Prefetch()
	}
}

// Release clears the references of the first n queries, so that the leftovers of a large batch do not keep an old view
// in memory.
func (a *Ahead) Release(n int) {
	for i := range n {
		if a.Asked[i].seat = nil; a.Asked[i].subject != nil {
			a.subjects[i].Forget()
		}
	}
	a.address[0] = nil
	for i := 0; i < n && a.steered[i].asked != nil; i++ {
		a.steered[i] = steeredQuery{}
	}
}
