package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// decide gives what the service at a place answers a type with, or nil where
// it has no part in it: records of the type, or the CNAME of an endpoint that is
// a host name. ANY gets one RRset. The decision is the same for one client and
// one query, however often it is asked; whoever uses it owns its scope.
func (r *Responder) decide(p *place, typ uint16) (set *packedSet, ttl uint32, scope uint8) {
	service := r.view.services.At(p.service - 1)
	pick := &r.picks.list[r.picks.n]
	*pick = Pick{service.service, p.service - 1, -1}
	kind, ok := service.kind(typ)
	if !ok {
		return nil, 0, 0
	}
	r.asked.Kind = kind
	d := service.service.Decide(&r.asked)
	if d.Set < 0 {
		r.withheld, pick.Set = max(r.withheld, d.Scope), d.Set
		return nil, 0, 0 // no data, which static data of the type cannot contradict
	}
	set = &service.sets[d.Set]
	if set.cname == nil && set.typ != typ && typ != policy.TypeANY {
		r.withheld = max(r.withheld, d.Scope)
		return nil, 0, 0 // a CNAME would have been an answer, and this client gets none
	}
	service.given(d.Set, r.req.Mono)
	pick.Set = d.Set
	return set, d.TTL, d.Scope
}

// decline reports whether the last decision refused a writer. The response is then SERVFAIL, so that the resolver asks
// another node (D-35). A chain of CNAMEs ends as it stands, and the resolver asks for the rest.
func (r *Responder) decline(name wire.Ref) bool {
	pick := &r.picks.list[r.picks.n]
	if pick.Set != snapshot.Declined {
		return false
	}
	pick.Set = -1
	if name.Off == wire.HeaderLen {
		r.rcode, r.extra.EDE, r.proofs = wire.ServFail, wire.NotReady, r.proofs[:0]
		r.flags &^= wire.FlagAA
	}
	return true
}

// steered answers what the service at the name decides, if it decides about
// the type asked for.
func (r *Responder) steered(p *place, name wire.Ref) (target []byte, off int, done bool) {
	set, ttl, scope := r.decide(p, r.q.Type)
	if set == nil {
		declined := r.decline(name)
		r.picks.keep()
		return nil, 0, declined
	}
	r.picks.keep()
	r.scope = max(r.scope, scope)
	switch {
	case set.cname != nil:
		target, off = r.alias(name, ttl, set.cname)
		return target, off, true
	case name.Off == wire.HeaderLen && set.single:
		r.required(r.b.Address(ttl, set.address))
	case name.Off > 0 && set.stride > 0:
		r.required(r.b.Packed(name, ttl, set.records, set.stride))
	default:
		r.answered(name, r.b.RRset(wire.Answer, name, set.typ, ttl, set.data), set.typ, set.data)
	}
	return nil, 0, true
}
