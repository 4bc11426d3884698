package snapshot

import (
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/prefetch"
)

// Decide picks the answer to a query for a steered name. It is a pure function
// of the snapshot and the query, takes no lock and allocates nothing.
func (s *Snapshot) Decide(q Query) Decision { return s.Services.At(q.Service).Decide(&q) }

// PrefetchService starts to load what Services.At will read.
func (s *Snapshot) PrefetchService(i int32) {
	if c := s.Services.chunks[i>>chunkBits].Load(); c != nil {
		prefetch.Line(&c.made[i&inChunk])
	}
}

// Classes is where Decide looks clients up, or nil.
func (svc *Service) Classes() *geo.Classes { return svc.geo.classes }

// Decide is [Snapshot.Decide] for a service that is at hand.
func (svc *Service) Decide(q *Query) Decision {
	if len(svc.classes[q.Kind]) == 0 {
		return Decision{Set: -1, TTL: svc.TTL}
	}
	var who whom
	who.settle(svc, q)
	class, scope := svc.geo.lookup(who.addr, who.bits)
	o := &svc.classes[q.Kind][class]
	var client uint64
	if svc.sticky != nil {
		var length uint8
		client, length = stickyHash(svc.sticky, who.addr, who.bits)
		scope = max(scope, length)
	}
	scope = who.scope(scope)
	if o.only > 0 {
		return Decision{Set: o.only - 1, TTL: o.most, Scope: scope}
	}
	if len(o.sets) == 0 {
		return Decision{Set: -1, TTL: o.ttl, Scope: scope}
	}
	var set int32
	if o.draw != nil {
		set = o.stick(client)
	} else {
		i := 0
		for i < len(o.until)-1 && q.Rand >= o.until[i] {
			i++
		}
		set = o.sets[i]
	}
	return Decision{Set: set, TTL: min(o.ttl, svc.Sets[set].TTL), Scope: scope}
}
