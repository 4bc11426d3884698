package answer

import (
	"slices"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// wantsSignatures reports whether z is signed and the query has the DO bit.
func (r *Responder) wantsSignatures(z *zone) bool { return z.security != nil && r.q.DO }

// enterSigned adjusts a match in a signed zone, and reports whether its answer differs from an unsigned zone's.
func (r *Responder) enterSigned(p *match) bool {
	if p.zone.Presigned && r.name.labels > p.apexLabels && ancestor(r.name.suffix(0), r.name.labels, p.apexLabels+1)[0] == hashLabelLen {
		*p = r.findByWalk(r.name) // NSEC3 owners are indexed, although they do not exist as names
	}
	if !r.q.DO && !dnszone.IsSignatureOrDenial(r.q.Type) && r.q.Type != dnszone.TypeANY {
		return false
	}
	r.markSigned(p.zone)
	return true
}

// markSigned records that the response includes data from the signed zone z.
func (r *Responder) markSigned(z *zone) {
	if !r.hasSignedData {
		r.hasSignedData, r.proofs = true, r.proofs[:0]
	}
	if z.security.denial == zonesign.DenialCompact {
		r.extra.CO = r.q.CO
	}
}

// answerSignedLink is like answerLink, for a signed zone (RFC 4035 section 3.1).
func (r *Responder) answerSignedLink(p *match, name wire.Ref) (target []byte, off int) {
	if p.kind == nameBelowDNAME {
		return r.followDNAME(p, name)
	}

	if p.kind == nameMissing && (p.zone.security.denial != zonesign.DenialCompact || !r.q.DO || r.q.CO) {
		r.rcode = wire.NXDomain
		r.writeSignedDenial(p, name)
		return nil, 0
	}

	if p.needsWildcardProof() && r.q.DO {
		r.proveAbsent(p.zone, ancestor(r.name.suffix(0), r.name.labels, int(p.encloser)+1))
	}
	if r.q.Type == dnszone.TypeDS && p.service > 0 && isDelegation(p.zone.Zone, p.owner) {
		p.service = 0 // the delegation occludes the service
	}
	if (r.q.Type == dnszone.TypeRRSIG && r.answerRRSIGQuery(p, name)) || (r.q.Type == dnszone.TypeNSEC && r.answerNSECQuery(p, name)) {
		return nil, 0
	}

	set, ttl, scope := r.chooseRRset(p, r.q.Type)
	if p.service > 0 {
		declined := r.failIfDeclined(name)
		r.picks.commit()
		if declined {
			return nil, 0
		}
	}

	if set.Data == nil {
		r.writeSignedDenial(p, name)
		return nil, 0
	}

	r.scope = max(r.scope, scope)
	if set.Type == dnszone.TypeDNAME && !p.wildcard && r.seenDNAME(p.owner.Find(set.Type)) {
		return nil, 0
	}

	from := r.signingContextOf(p, r.name)
	fits := r.noteAnswer(name, r.writeSigned(wire.Answer, name, &from, set, ttl), set.Type, set.Data)
	if !fits || set.Type != dnszone.TypeCNAME || r.q.Type == dnszone.TypeCNAME || r.q.Type == dnszone.TypeANY {
		return nil, 0
	}
	return set.Data[0], r.b.Target()
}

// chooseRRset returns the steered or static RRset that answers a type at p. It may be a CNAME, and has no data if there
// is no answer. The RRset has its original TTL, and ttl is the one to send.
func (r *Responder) chooseRRset(p *match, typ uint16) (set dnszone.RRset, ttl uint32, scope uint8) {
	if p.service > 0 {
		if steered, ttl, scope := r.decide(p, typ); steered != nil {
			return steered.rrset(r.view.services.At(p.service - 1).service.TTL), ttl, scope
		}
	}

	if p.kind == nameMissing {
		return set, 0, 0
	}

	for _, own := range p.owner.RRsets {
		if (own.Type == typ || typ == dnszone.TypeANY) && !dnszone.IsSignatureOrDenial(own.Type) {
			return own, own.TTL, 0
		}
		if own.Type == dnszone.TypeCNAME {
			set = own
		}
	}
	return set, set.TTL, 0
}

// answerNSECQuery answers a query of type NSEC, and reports whether the name has such a record.
func (r *Responder) answerNSECQuery(p *match, name wire.Ref) bool {
	from := r.signingContextOf(p, r.name)
	set, ok := r.nsecAt(&from)
	if ok {
		r.truncateUnless(r.writeSigned(wire.Answer, name, &from, set, set.TTL))
	}
	return ok
}

// answerRRSIGQuery answers a query of type RRSIG with the signatures of all RRsets that this client would get. It
// reports whether there are any.
func (r *Responder) answerRRSIGQuery(p *match, name wire.Ref) (found bool) {
	from, aliased := r.signingContextOf(p, r.name), false
	types := r.typesAt(p.owner)
	slices.Sort(types)

	for _, typ := range slices.Compact(types) {
		set, ttl, scope := r.chooseRRset(p, typ)
		if set.Data == nil || (aliased && set.Type == dnszone.TypeCNAME) {
			continue
		}

		r.scope = max(r.scope, scope)
		found = true
		aliased = aliased || set.Type == dnszone.TypeCNAME
		r.truncateUnless(r.writeSignatures(wire.Answer, name, &from, set, ttl))
	}

	if set, ok := r.nsecAt(&from); ok {
		r.truncateUnless(r.writeSignatures(wire.Answer, name, &from, set, set.TTL))
		return true
	}
	return found
}

// appendSignatures writes the signatures of an RRset of p's owner that was just written, or sets TC.
func (r *Responder) appendSignatures(p *match, section wire.Section, owner wire.Ref, set *dnszone.RRset) bool {
	from := r.signingContextOf(p, r.name)
	return r.truncateUnless(r.writeSignatures(section, owner, &from, *set, set.TTL))
}

// writeDSOrProof adds a delegation's DS records, or the proof that it has none (RFC 4035 section 3.1.4).
func (r *Responder) writeDSOrProof(p *match, cut wire.Ref) {
	ds := p.owner.Find(dnszone.TypeDS)
	if ds == nil {
		r.proveNoData(p)
	} else if r.truncateUnless(r.b.RRset(wire.Authority, cut, ds.Type, ds.TTL, ds.Data)) {
		r.appendSignatures(p, wire.Authority, cut, ds)
	}
}

// addSignedAdditional is like addAdditional, for a match in a signed zone whose name is in r.other. It omits records
// that cannot be signed at once or need a wildcard proof.
func (r *Responder) addSignedAdditional(p *match, name wire.Ref, typ uint16) addedRecords {
	if p.needsWildcardProof() || r.Outcome.Obstacle != NoObstacle {
		return addedRecords{}
	}

	from := r.signingContextOf(p, &r.other)
	set, ttl, scope := r.chooseRRset(p, typ)
	if set.Data == nil || !r.writeSigned(wire.Additional, name, &from, set, ttl) {
		r.Outcome.Obstacle = NoObstacle
		return addedRecords{}
	}

	r.scope = max(r.scope, scope)
	if set.Type == dnszone.TypeCNAME {
		return addedRecords{cname: set.Data[0], off: r.b.Target()}
	}
	return addedRecords{data: set.Data}
}

// addSignedNSAddresses adds a name server's addresses with signatures if they are authoritative data of z, and not
// glue. It reports whether they are.
func (r *Responder) addSignedNSAddresses(z *zone, name []byte) bool {
	r.other.set(name)
	p := r.find(&r.other, 0)
	if p.zone != z || p.kind != nameExists {
		return false
	}

	p.service = 0 // referrals are the same for all clients
	for _, typ := range [...]uint16{dnszone.TypeA, dnszone.TypeAAAA} {
		if p.owner.Find(typ) != nil {
			r.addSignedAdditional(&p, wire.Ref{Name: name}, typ)
		}
	}
	return true
}
