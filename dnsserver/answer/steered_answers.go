package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// decide returns the answer set that the service at p chooses for a type: records of the type, or the CNAME of a
// hostname endpoint. ANY gets one RRset. It returns nil if the service has no such answer. Repeated calls within one
// query give the same decision. A caller that uses the answer must apply its scope to the response.
func (r *Responder) decide(p *match, typ uint16) (set *packedSet, ttl uint32, scope uint8) {
	service := r.view.services.At(p.service - 1)
	pick := &r.picks.list[r.picks.n]
	*pick = Pick{service.service, p.service - 1, -1}
	kind, ok := service.kind(typ)
	if typ == dnszone.TypeANY { // the two sides may have different types
		kind, ok = service.service.For(r.clientQuery.Resolver).Kind(typ)
	}
	if !ok {
		return nil, 0, 0
	}

	r.clientQuery.Kind = kind
	d := service.service.Decide(&r.clientQuery)
	if d.Set < 0 {
		r.noDataScope, pick.Set = max(r.noDataScope, d.Scope), d.Set
		return nil, 0, 0 // no data, which static records of the type cannot contradict
	}

	set = &service.sets[d.Set]
	if set.cname == nil && set.typ != typ && typ != dnszone.TypeANY {
		r.noDataScope = max(r.noDataScope, d.Scope)
		return nil, 0, 0 // a CNAME would have answered this type, but this client gets none
	}

	service.markServed(d.Set, r.req.Mono)
	pick.Set = d.Set
	return set, d.TTL, d.Scope
}

// failIfDeclined reports whether the last decision declined to name a database primary. The response is then SERVFAIL,
// so that the resolver tries another node (D-35). A CNAME chain just ends, and the resolver queries for the rest.
func (r *Responder) failIfDeclined(name wire.Ref) bool {
	pick := &r.picks.list[r.picks.n]
	if pick.Set != snapshot.Declined {
		return false
	}

	pick.Set = -1
	if name.Off == wire.HeaderLen {
		r.rcode = wire.ServFail
		r.extra.EDE = wire.NotReady
		r.proofs = r.proofs[:0]
		r.flags &^= wire.FlagAA
	}
	return true
}

// answerSteered writes the answer of the service at p. done is false if the service has no answer for the queried type.
// For a CNAME, it also returns the next name to resolve and its offset.
func (r *Responder) answerSteered(p *match, name wire.Ref) (target []byte, off int, done bool) {
	set, ttl, scope := r.decide(p, r.q.Type)
	if set == nil {
		declined := r.failIfDeclined(name)
		r.picks.commit()
		return nil, 0, declined
	}

	r.picks.commit()
	r.scope = max(r.scope, scope)
	switch {
	case set.cname != nil:
		target, off = r.writeCNAME(name, ttl, set.cname)
		return target, off, true
	case name.Off == wire.HeaderLen && set.single:
		r.truncateUnless(r.b.Address(ttl, set.address))
	case name.Off > 0 && set.stride > 0:
		r.truncateUnless(r.b.Packed(name, ttl, set.records, set.stride))
	default:
		r.noteAnswer(name, r.b.RRset(wire.Answer, name, set.typ, ttl, set.data), set.typ, set.data)
	}

	return nil, 0, true
}
