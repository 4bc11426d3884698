package snapshot

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/prefetch"
)

// Decide picks the answer to a query for a steered name. It is a pure function
// of the snapshot and the query, takes no lock and allocates nothing.
func (s *Snapshot) Decide(q Query) Decision { return s.Services.At(q.Service).Decide(&q) }

// PrefetchService prefetches the memory that Services.At(i) will read.
func (s *Snapshot) PrefetchService(i int32) {
	if c := s.Services.chunks[i>>chunkBits].Load(); c != nil {
		prefetch.Line(&c.elems[i&chunkMask])
	}
}

// Classes returns the table in which Decide looks up clients, or nil if all clients form one class.
func (svc *Service) Classes() *geo.Classes { return svc.classifier.classes }

// Declined is the value of Decision.Set when this node refuses to answer a database writer.
const Declined = -2

// defaultSticky gives the prefix lengths that identify a client of a service that is not sticky.
var defaultSticky = policy.Sticky{}.WithDefaults()

// decideSplit decides between aliases and addresses by the client's network alone. A resolver uses a cached CNAME for
// every type, so a draw for each query would move far more clients to the aliases than their weight says.
func (svc *Service) decideSplit(q *Query, src *clientSource, o *outcome, scope uint8) Decision {
	client, length := svc.networkOf(src)
	d := Decision{Set: -1, TTL: o.ttl, Scope: max(scope, src.scope(length))}
	form := rendezvous(o.choices[:o.topLevel], client)
	if form.n == 0 {
		return d
	}
	if svc.sticky == nil {
		client = q.Rand
	}

	d.Set = o.descend(o.below(form), client)
	d.TTL = min(d.TTL, svc.Sets[d.Set].TTL)
	return d
}

// Decide is like [Snapshot.Decide] for a service that the caller has already looked up. It ignores q.Service.
func (svc *Service) Decide(q *Query) Decision {
	if svc.inside != nil {
		svc = svc.For(q.Resolver)
	}
	if len(svc.outcomes[q.Kind]) == 0 {
		return Decision{Set: -1, TTL: svc.TTL}
	}

	var src clientSource
	src.init(svc, q)
	class, scope := svc.classifier.lookup(src.addr, src.bits)

	o := &svc.outcomes[q.Kind][class]
	for d := o.division; d != nil; d = o.division {
		i, length := svc.partOf(d, &src, q.Rand)
		o, scope = &d.outcomes[i], max(scope, length)
	}

	var client uint64
	if svc.sticky != nil {
		var length uint8
		client, length = stickyHash(svc.sticky, src.addr, src.bits)
		scope = max(scope, length)
	}

	scope = src.scope(scope)
	if o.only > 0 {
		return Decision{Set: o.only - 1, TTL: o.onlyTTL, Scope: scope}
	}
	if len(o.sets) == 0 {
		return Decision{Set: o.only - 1, TTL: o.ttl, Scope: scope}
	}

	var set int32
	if o.choices != nil {
		if o.split {
			return svc.decideSplit(q, &src, o, scope)
		}
		if set = o.stickySet(client); set < 0 {
			return Decision{Set: -1, TTL: o.ttl, Scope: scope}
		}
	} else {
		i := 0
		for i < len(o.thresholds)-1 && q.Rand >= o.thresholds[i] {
			i++
		}
		set = o.sets[i]
	}

	return Decision{Set: set, TTL: min(o.ttl, svc.Sets[set].TTL), Scope: scope}
}
