package snapshot

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/policy/prefetch"
)

// Decide picks the answer to a query for a steered name. It is a pure function
// of the snapshot and the query, takes no lock and allocates nothing.
func (s *Snapshot) Decide(q Query) Decision { return s.Services.At(q.Service).Decide(&q) }

// PrefetchService prefetches the memory that Services.At(i) will read.
func (s *Snapshot) PrefetchService(i int32) {
	if c := s.Services.chunks[i>>chunkBits].Load(); c != nil {
		prefetch.Line(&c.made[i&inChunk])
	}
}

// Classes returns the table in which Decide looks up clients, or nil if all clients form one class.
func (svc *Service) Classes() *geo.Classes { return svc.geo.classes }

// Declined is the value of Decision.Set when this node refuses to answer a database writer.
const Declined = -2

// defaultSticky gives the prefix lengths that identify a client of a service that is not sticky.
var oneClient = policy.Sticky{}.WithDefaults()

// decideSplit decides between aliases and addresses by the client's network alone. A resolver uses a cached CNAME for
// every type, so a draw for each query would move far more clients to the aliases than their weight says.
func (svc *Service) decideSplit(q *Query, who *whom, o *outcome, scope uint8) Decision {
	client, length := stickyHash(cmp.Or(svc.sticky, &oneClient), who.addr, who.bits)
	d := Decision{Set: -1, TTL: o.ttl, Scope: max(scope, who.scope(length))}
	form := rendezvous(o.draw[:o.first], client)
	if form.n == 0 {
		return d
	}
	if svc.sticky == nil {
		client = q.Rand
	}
	d.Set = o.descend(o.draw[form.from:form.from+form.n], client)
	d.TTL = min(d.TTL, svc.Sets[d.Set].TTL)
	return d
}

// Decide is like [Snapshot.Decide] for a service that the caller has already looked up. It ignores q.Service.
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
		return Decision{Set: o.only - 1, TTL: o.ttl, Scope: scope}
	}
	var set int32
	if o.draw != nil {
		if o.split {
			return svc.decideSplit(q, &who, o, scope)
		}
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
