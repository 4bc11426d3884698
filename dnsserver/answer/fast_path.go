package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// tryFastPath writes the most common responses directly from a batch lookup: addresses, signed or not, and unsigned
// NXDOMAIN. They are byte for byte the same as those of resolve. For any other response it writes nothing and returns
// false.
func (r *Responder) tryFastPath(a *BatchQuery) bool {
	s, q := a.entry, &a.query
	if s == nil || s.flags&isCut != 0 || (q.Type != dnszone.TypeA && q.Type != dnszone.TypeAAAA) || q.Class != wire.ClassIN || q.Version != 0 {
		return false
	}

	z, done := r.view.names.zones[s.zone], false
	switch {
	case !z.usable() || (z.security != nil && z.Presigned):
	case r.wantsSignatures(z):
		done = r.fastPathSigned(a, z)
	case a.depth == a.name.labels && a.steered == nil:
		done = r.writePrepacked(s, false)
	case a.depth == a.name.labels:
		done = r.fastPathAddresses(a, nil)
	case s.flags&(isDNAME|hasWildcard) == 0 && z.soa != nil:
		done = r.b.FromTemplate(wire.Authority, z.soa, wire.HeaderLen+len(q.Name)-len(z.name), z.NegativeTTL)
		if done {
			r.rcode = wire.NXDomain
		}
	}

	if done {
		r.flags |= wire.FlagAA
		r.Outcome.Zone = z.hash
	}
	return done
}

// fastPathSigned writes a signed address answer if its signatures are cached, and reports whether it did.
func (r *Responder) fastPathSigned(a *BatchQuery, z *zone) bool {
	signatures, ok := r.cachedSignatures(a, z.security.keys)
	if !ok {
		return false
	}
	r.markSigned(z)
	return r.fastPathAddresses(a, signatures)
}

// cachedSignatures returns the cached signatures of the answer that the batch lookup chose.
func (r *Responder) cachedSignatures(a *BatchQuery, keys *sigcache.Keys) (sigcache.Signatures, bool) {
	s, now := a.steered, r.req.SigningTime
	if a.subject != nil {
		return r.Signatures.Find(a.subject, now)
	}
	if s == nil || s.usage == nil || keys == nil {
		return nil, false
	}
	if found, ok := s.usage.signatures.Find(keys, a.name.suffix(0), now); ok {
		return found, true
	}

	r.subject.Set(keys, a.name.suffix(0), s.packed.sets[s.decision.Set].rrset(s.service.TTL))
	r.subject.Invented = false
	return r.Signatures.FindAndBookmark(&s.usage.signatures, &r.subject, now)
}

// fastPathAddresses writes the name's addresses followed by any signatures. It returns false, with nothing written, if
// they are not prepacked or do not fit.
func (r *Responder) fastPathAddresses(a *BatchQuery, signatures []byte) bool {
	s, space := a.entry, r.b.Available()-len(signatures)
	ttl := s.ttl
	switch steered := a.steered; {
	case steered != nil && steered.usage != nil:
		d := &steered.decision
		set := &steered.packed.sets[d.Set]
		if set.typ != a.query.Type || set.stride == 0 || len(set.records) > space {
			return false
		}

		ttl = d.TTL
		r.scope = d.Scope
		r.clientQuery.Kind = steered.client.Kind
		if set.single {
			r.b.Address(ttl, set.address)
		} else {
			r.b.Packed(wire.Ref{Off: wire.HeaderLen}, ttl, set.records, set.stride)
		}

		steered.packed.markServed(d.Set, r.req.Mono)
		r.picks.list[0], r.picks.n = Pick{steered.service, s.service - 1, d.Set}, 1
	case s.flags&hasSingleA != 0 && a.query.Type == dnszone.TypeA && space >= wire.AddressLen:
		r.b.Address(ttl, s.address)
	default:
		return false
	}

	if signatures != nil {
		r.b.PackedWithTTL(ttl, signatures)
	}
	return true
}

// writePrepacked writes the answer to the question if the name's entry has it prepacked and it fits. It reports whether
// it did.
func (r *Responder) writePrepacked(s *nameEntry, wild bool) bool {
	switch typ := r.q.Type; {
	case s.flags&hasSingleA != 0 && typ == dnszone.TypeA:
		return r.b.Address(s.ttl, s.address)
	case s.flags&hasLinkedCNAME != 0 && typ == dnszone.TypeA && !wild:
		t := r.view.names.entry(s.cnameTarget())
		cname, _ := s.prepacked(dnszone.TypeCNAME)
		return t.flags&(hasSingleA|isCut) == hasSingleA && r.servesUnsigned(r.view.names.zones[t.zone]) && r.b.CNAMEWithAddress(cname, t.ttl, t.address)
	case typ == dnszone.TypeCNAME: // may belong to a wildcard, and is compressed only for its own name
		return false
	}

	records, n := s.prepacked(r.q.Type)
	return n > 0 && r.b.PackedUnchanged(records, n)
}
