package answer

import (
	"slices"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
)

// wantsSignatures reports whether z is signed and the query has the DO bit.
func (r *Responder) signs(z *zone) bool { return z.security != nil && r.q.DO }

// enterSigned adjusts a match in a signed zone, and reports whether its answer differs from an unsigned zone's.
func (r *Responder) enterSigned(p *place) bool {
	if p.zone.Presigned && r.name.labels > p.top && ancestor(r.name.from(0), r.name.labels, p.top+1)[0] == hashLabel {
		*p = r.walked(r.name) // NSEC3 owners are indexed, although they do not exist as names
	}
	if !r.q.DO && !policy.IsProof(r.q.Type) && r.q.Type != policy.TypeANY {
		return false
	}
	r.secureBy(p.zone)
	return true
}

// markSigned records that the response includes data from the signed zone z.
func (r *Responder) secureBy(z *zone) {
	if !r.secured {
		r.beginSigned()
	}
	if z.security.denial == policy.DenialCompact {
		r.extra.CO = r.q.CO
	}
}

// answerSignedLink is like answerLink, for a signed zone (RFC 4035 section 3.1).
func (r *Responder) signedStep(p *place, name wire.Ref) (target []byte, off int) {
	if p.kind == redirected {
		return r.redirect(p, name)
	}
	if p.kind == nothing && (p.zone.security.denial != policy.DenialCompact || !r.q.DO || r.q.CO) {
		r.rcode = wire.NXDomain
		r.deny(p, name)
		return nil, 0
	}
	if p.expanded() && r.q.DO {
		r.proveAbsent(p.zone, ancestor(r.name.from(0), r.name.labels, int(p.encloser)+1))
	}
	if r.q.Type == policy.TypeDS && p.service > 0 && cutAt(p.zone.Zone, p.owner) {
		p.service = 0 // the delegation occludes the service
	}
	if r.q.Type == policy.TypeRRSIG && r.allSignatures(p, name) || r.q.Type == policy.TypeNSEC && r.ownNSEC(p, name) {
		return nil, 0
	}
	set, ttl, scope := r.choose(p, r.q.Type)
	if p.service > 0 {
		declined := r.decline(name)
		if r.picks.keep(); declined {
			return nil, 0
		}
	}
	if set.Data == nil {
		r.deny(p, name)
		return nil, 0
	}
	r.scope = max(r.scope, scope)
	if set.Type == policy.TypeDNAME && !p.wild && r.again(p.owner.Find(set.Type)) {
		return nil, 0
	}
	from := r.originOf(p, r.name)
	fits := r.answered(name, r.signed(wire.Answer, name, &from, set, ttl), set.Type, set.Data)
	if !fits || set.Type != policy.TypeCNAME || r.q.Type == policy.TypeCNAME || r.q.Type == policy.TypeANY {
		return nil, 0
	}
	return set.Data[0], r.b.Target()
}

// chooseRRset returns the steered or static RRset that answers a type at p. It may be a CNAME, and has no data if there
// is no answer. The RRset has its original TTL, and ttl is the one to send.
func (r *Responder) choose(p *place, typ uint16) (set policy.RRset, ttl uint32, scope uint8) {
	if p.service > 0 {
		if steered, ttl, scope := r.decide(p, typ); steered != nil {
			return steered.rrset(r.view.services.At(p.service - 1).service.TTL), ttl, scope
		}
	}
	if p.kind == nothing {
		return set, 0, 0
	}
	for _, own := range p.owner.RRsets {
		if (own.Type == typ || typ == policy.TypeANY) && !policy.IsProof(own.Type) {
			return own, own.TTL, 0
		}
		if own.Type == policy.TypeCNAME {
			set = own
		}
	}
	return set, set.TTL, 0
}

// answerNSECQuery answers a query of type NSEC, and reports whether the name has such a record.
func (r *Responder) ownNSEC(p *place, name wire.Ref) bool {
	from := r.originOf(p, r.name)
	set, ok := r.nsecAt(&from)
	if ok {
		r.required(r.signed(wire.Answer, name, &from, set, set.TTL))
	}
	return ok
}

// answerRRSIGQuery answers a query of type RRSIG with the signatures of all RRsets that this client would get. It
// reports whether there are any.
func (r *Responder) allSignatures(p *place, name wire.Ref) (found bool) {
	from, aliased := r.originOf(p, r.name), false
	types := r.typesAt(p.owner)
	slices.Sort(types)
	for _, typ := range slices.Compact(types) {
		set, ttl, scope := r.choose(p, typ)
		if set.Data == nil || aliased && set.Type == policy.TypeCNAME {
			continue
		}
		r.scope, found, aliased = max(r.scope, scope), true, aliased || set.Type == policy.TypeCNAME
		r.required(r.signatures(wire.Answer, name, &from, set, ttl))
	}
	if set, ok := r.nsecAt(&from); ok {
		r.required(r.signatures(wire.Answer, name, &from, set, set.TTL))
		return true
	}
	return found
}

// appendSignatures writes the signatures of an RRset of p's owner that was just written, or sets TC.
func (r *Responder) signAt(p *place, section wire.Section, owner wire.Ref, set *policy.RRset) bool {
	from := r.originOf(p, r.name)
	return r.required(r.signatures(section, owner, &from, *set, set.TTL))
}

// writeDSOrProof adds a delegation's DS records, or the proof that it has none (RFC 4035 section 3.1.4).
func (r *Responder) secureReferral(p *place, cut wire.Ref) {
	ds := p.owner.Find(policy.TypeDS)
	if ds == nil {
		r.proveLacking(p)
	} else if r.required(r.b.RRset(wire.Authority, cut, ds.Type, ds.TTL, ds.Data)) {
		r.signAt(p, wire.Authority, cut, ds)
	}
}

// addSignedAdditional is like addAdditional, for a match in a signed zone whose name is in r.other. It omits records
// that cannot be signed at once or need a wildcard proof.
func (r *Responder) addSigned(p *place, name wire.Ref, typ uint16) added {
	if p.expanded() || r.Outcome.Obstacle != NoObstacle {
		return added{}
	}
	from := r.originOf(p, &r.other)
	set, ttl, scope := r.choose(p, typ)
	if set.Data == nil || !r.signed(wire.Additional, name, &from, set, ttl) {
		r.Outcome.Obstacle = NoObstacle
		return added{}
	}
	r.scope = max(r.scope, scope)
	if set.Type == policy.TypeCNAME {
		return added{cname: set.Data[0], off: r.b.Target()}
	}
	return added{data: set.Data}
}

// addSignedNSAddresses adds a name server's addresses with signatures if they are authoritative data of z, and not
// glue. It reports whether they are.
func (r *Responder) signedAddresses(z *zone, name []byte) bool {
	r.other.set(name)
	p := r.find(&r.other, 0)
	if p.zone != z || p.kind != exists {
		return false
	}
	p.service = 0 // referrals are the same for all clients
	for _, typ := range [...]uint16{policy.TypeA, policy.TypeAAAA} {
		if p.owner.Find(typ) != nil {
			r.addSigned(&p, wire.Ref{Name: name}, typ)
		}
	}
	return true
}
