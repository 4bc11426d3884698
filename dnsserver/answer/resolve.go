package answer

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// zoneSeed seeds the hash in Outcome.Zone.
var zoneSeed = maphash.MakeSeed()

// maxChain is the most CNAMEs, stored or synthesized, in one answer.
const maxChain = 16

// match is the result of looking up a name: its zone, its owner, and how it matched.
type match struct {
	zone       *zone // nil if the name is outside all zones
	apexLabels int   // labels in the zone's name
	owner      *dnszone.Owner
	entry      *nameEntry // the owner's entry, if known

	service  int32 // copy of Owner.Service
	depth    int   // labels in the owner's name; for a wildcard, in the queried name
	kind     matchKind
	wildcard bool // owner is a wildcard that matches the name

	signed   bool  // answerSignedLink writes the answer
	encloser uint8 // labels in the closest encloser of a missing or wildcard-matched name
}

// matchKind classifies the result of a name lookup.
type matchKind uint8

const (
	nameExists     matchKind = iota // owner is the name itself, or a matching wildcard
	nameMissing                     // neither the name nor a matching wildcard exists
	nameDelegated                   // owner is a zone cut at or above the name
	nameBelowDNAME                  // owner has a DNAME and is above the name
)

// resolve looks up the question and writes the answer, following CNAMEs and DNAMEs (RFC 1034 section 4.3.2).
func (r *Responder) resolve() {
	name := wire.Ref{Name: r.q.Name, Off: wire.HeaderLen}
	r.chainOffsets[0] = name.Off
	r.dnameCount = 0
	r.svcb.data = nil

	for link := 0; ; {
		var p match
		if a := r.req.Asked; link == 0 && a != nil && a.entry != nil && r.q.Type != dnszone.TypeDS {
			r.name = &a.name
			p = r.matchFromEntry(r.name, a.entry, a.depth)
		} else {
			r.name = &r.nameBuf
			r.name.set(name.Name)
			p = r.locate(r.name)
		}

		if p.zone == nil {
			if link == 0 { // a chain that leaves all zones just ends
				r.rcode, r.extra.EDE = wire.Refused, wire.NotAuthoritative
			}
			return
		}

		if link == 0 {
			r.Outcome.Zone = p.zone.hash
		}
		if r.hasSignedData && r.needsNSECOutside(p.zone) {
			return // the resolver queries for the rest of the chain
		}

		p.signed = p.zone.security != nil && r.enterSigned(&p)
		if p.kind == nameDelegated && !p.zone.Expired {
			r.writeReferral(&p, name, link == 0)
			return
		}

		if !p.zone.usable() { // a broken or expired zone cannot deny anything (D-35)
			if link == 0 {
				r.rcode, r.extra.EDE = wire.ServFail, wire.InvalidData
			}
			return
		}

		r.flags |= wire.FlagAA
		target, off := r.answerLink(&p, name)
		link++
		if target == nil || off == 0 || link == maxChain || r.inChain(link, target) {
			return
		}

		r.chainOffsets[link] = off
		name = wire.Ref{Name: target, Off: off}
	}
}

// answerLink writes the answer for one name in a chain. For a CNAME or DNAME, it returns the next name to resolve and
// its offset in the message.
func (r *Responder) answerLink(p *match, name wire.Ref) (target []byte, off int) {
	if p.signed {
		return r.answerSignedLink(p, name)
	}

	switch p.kind {
	case nameMissing:
		r.rcode = wire.NXDomain
		r.writeNegativeSOA(p, name)
		return nil, 0
	case nameBelowDNAME:
		return r.followDNAME(p, name)
	}
	return r.answerExisting(p, name)
}

// inChain reports whether name is among the first links of the CNAME chain, which would make a loop.
func (r *Responder) inChain(links int, name []byte) bool {
	for _, off := range r.chainOffsets[:links] {
		if r.b.NameEquals(off, name) {
			return true
		}
	}
	return false
}

// find looks up a name in the name index, falling back to its closest ancestor and any wildcard below that. hash is the
// name's hash, or 0 to compute it.
func (r *Responder) find(w *wireName, hash uint64) match {
	if hash == 0 {
		hash = w.hash(0)
	}
	if s := r.view.names.find(w.suffix(0), hash); s != nil {
		return r.matchFromEntry(w, s, w.labels)
	}
	if s, depth := r.view.names.closestAncestor(w); s != nil {
		return r.matchFromEntry(w, s, depth)
	}
	return match{}
}

// locate is like find, but also handles DS queries. A DS record belongs to the parent zone, whose names at and below
// the child's apex are not indexed.
func (r *Responder) locate(w *wireName) match {
	if r.q.Type != dnszone.TypeDS {
		return r.find(w, 0)
	}
	return r.findByWalk(w)
}

// findByWalk is like find, but uses walkZone instead of the name index.
func (r *Responder) findByWalk(w *wireName) match {
	r.key.set(w.suffix(0))
	p := r.walkZone(&r.key)
	if p.owner != nil {
		p.service = p.owner.Service
	}
	return p
}

// matchFromEntry returns the match for a name, given the entry of the name or its closest ancestor, and the number of
// labels in that entry's name.
func (r *Responder) matchFromEntry(w *wireName, s *nameEntry, depth int) match {
	names := r.view.names
	zone := names.zones[s.zone]
	p := match{zone: zone, apexLabels: zone.labels, owner: s.owner, entry: s, service: s.service, depth: depth}
	switch {
	case s.flags&isCut != 0:
		p.kind = nameDelegated
	case depth == w.labels:
	case s.flags&isDNAME != 0:
		p.kind = nameBelowDNAME
	default:
		// This is the closest encloser. Only a wildcard directly below it applies (RFC 4592 section 3.3.1).
		p.depth = w.labels
		p.kind = nameMissing
		p.owner = nil
		p.entry = nil
		p.service = 0
		p.encloser = uint8(depth)

		if s.flags&hasWildcard != 0 {
			p.kind, p.wildcard = nameExists, true
			star := &r.wildcardName
			star.set(r.wildcardAt(w, depth))

			p.entry = names.find(star.suffix(0), star.hash(0))
			if p.entry != nil && p.entry.zone == s.zone {
				p.owner = p.entry.owner
			} else { // a child zone has the wildcard's name
				p.entry = nil
				r.scratchKey.set(star.suffix(0))
				p.owner, _ = zone.Owners.Get(r.scratchKey.ancestorString(r.scratchKey.labels))
			}
			p.service = p.owner.Service
		}
	}

	return p
}

// walkZone looks up a name without the name index, descending label by label from its zone's apex.
func (r *Responder) walkZone(k *sortKey) match {
	zone, top := r.enclosingZone(k, k.labels)
	if r.q.Type == dnszone.TypeDS && zone != nil && top == k.labels {
		// A DS record belongs to the parent. The child denies it only if the parent is not served here (RFC 4035
		// section 3.1.4.1).
		if parent, t := r.enclosingZone(k, k.labels-1); parent != nil {
			zone, top = parent, t
		}
	}

	if zone == nil {
		return match{}
	}

	p := match{zone: zone, apexLabels: top, owner: zone.Apex, depth: top}
	for ; ; p.depth++ {
		if p.depth > top && p.owner.Find(dnszone.TypeNS) != nil && (p.depth < k.labels || r.q.Type != dnszone.TypeDS) {
			p.kind = nameDelegated
			return p
		}
		if p.depth == k.labels {
			return p
		}
		if p.owner.Find(dnszone.TypeDNAME) != nil {
			p.kind = nameBelowDNAME
			return p
		}

		next, ok := zone.Owners.Get(k.ancestorString(p.depth + 1))
		if !ok || (zone.Presigned && isNSEC3Only(next)) {
			p.encloser = uint8(p.depth)
			if p.owner, ok = zone.Owners.Get(k.wildcard(p.depth)); !ok {
				p.kind = nameMissing
			}
			p.depth, p.wildcard = k.labels, ok
			return p
		}
		p.owner = next
	}
}

// enclosingZone returns the deepest zone that contains the name in k and whose apex has at most the given number of
// labels, and the apex's number of labels.
func (r *Responder) enclosingZone(k *sortKey, labels int) (*zone, int) {
	for ; labels >= 0; labels-- {
		if z := r.view.names.zone(k.ancestor(labels)); z != nil {
			return z, labels
		}
	}
	return nil, 0
}

// answerExisting writes the answer for a name that exists. For a CNAME, it returns the next name to resolve and its
// offset.
func (r *Responder) answerExisting(p *match, name wire.Ref) (target []byte, off int) {
	if p.service > 0 {
		if target, off, done := r.answerSteered(p, name); done {
			return target, off
		}
	}

	if r.q.Type == dnszone.TypeANY && len(p.owner.RRsets) > 0 {
		set := &p.owner.RRsets[0]
		r.writeAnswer(name, set)
		return nil, 0
	}

	if p.entry != nil && name.Off == wire.HeaderLen && r.writePrepacked(p.entry, p.wildcard) {
		return nil, 0
	}

	if set := p.owner.Find(r.q.Type); set != nil {
		// A chain may lead back to a DNAME that it already passed through.
		if set.Type != dnszone.TypeDNAME || p.wildcard || !r.seenDNAME(set) {
			r.writeAnswer(name, set)
		}
		return nil, 0
	}

	if set := p.owner.Find(dnszone.TypeCNAME); set != nil {
		return r.writeCNAME(name, set.TTL, set.Data[0])
	}

	r.writeNegativeSOA(p, name)
	return nil, 0
}

// usable reports whether a zone is neither broken nor expired.
func (z *zone) usable() bool { return z.SOA != nil && !z.Expired }

// servesUnsigned reports whether z is usable and its records go into this response without signatures.
func (r *Responder) servesUnsigned(z *zone) bool { return z.usable() && !r.wantsSignatures(z) }

// writeAnswer writes an RRset to the answer section, or sets TC. It reports whether the RRset fit.
func (r *Responder) writeAnswer(name wire.Ref, set *dnszone.RRset) bool {
	return r.noteAnswer(name, r.b.RRset(wire.Answer, name, set.Type, set.TTL, set.Data), set.Type, set.Data)
}

// truncateUnless sets TC unless required data fit in the response (RFC 2181 section 9). It returns fits.
func (r *Responder) truncateUnless(fits bool) bool {
	if !fits {
		r.flags |= wire.FlagTC
	}
	return fits
}

// writeCNAME writes a CNAME record. It returns the target and its offset, or nil if the chain ends because the record
// did not fit or is itself the answer.
func (r *Responder) writeCNAME(name wire.Ref, ttl uint32, target []byte) ([]byte, int) {
	off, fits := r.b.Record(wire.Answer, name, dnszone.TypeCNAME, ttl, target)
	if !r.truncateUnless(fits) || r.q.Type == dnszone.TypeCNAME || r.q.Type == dnszone.TypeANY {
		return nil, 0
	}
	return target, off
}

// followDNAME writes a DNAME record and the CNAME synthesized from it (RFC 6672 section 3.2). It returns the next name
// to resolve and its offset.
func (r *Responder) followDNAME(p *match, name wire.Ref) (target []byte, off int) {
	set := p.owner.Find(dnszone.TypeDNAME)
	owner := r.ancestorRef(name, p.depth)
	if !r.seenDNAME(set) && (!r.writeAnswer(owner, set) || (r.wantsSignatures(p.zone) && !r.appendSignatures(p, wire.Answer, owner, set))) {
		return nil, 0
	}

	prefix, to := name.Name[:len(name.Name)-len(owner.Name)], set.Data[0]
	if len(prefix)+len(to) > dnszone.MaxNameLength {
		r.rcode = wire.YXDomain
		return nil, 0
	}

	r.synthesizedIndex ^= 1 // name may be in the buffer that was used last
	made := append(append(r.synthesized[r.synthesizedIndex][:0], prefix...), to...)
	target, off = r.writeCNAME(name, set.TTL, made)
	r.key.set(name.Name)
	r.scratchKey.set(to)
	if bytes.HasPrefix(r.scratchKey.ancestor(r.scratchKey.labels), r.key.ancestor(p.depth)) {
		return nil, 0 // the DNAME points below itself and would never end, so stop after one link
	}
	return target, off
}

// seenDNAME reports whether a DNAME is already in the response, and records it if not, so that no record appears twice.
func (r *Responder) seenDNAME(set *dnszone.RRset) bool {
	if slices.Contains(r.dnames[:r.dnameCount], set) {
		return true
	}
	r.dnames[r.dnameCount] = set
	r.dnameCount++
	return false
}

// writeNegativeSOA writes the SOA record of a negative answer, and returns its TTL (RFC 2308 section 3). For a steered
// name the TTL is capped at the service's.
func (r *Responder) writeNegativeSOA(p *match, name wire.Ref) (ttl uint32) {
	ttl = p.zone.NegativeTTL
	if p.kind == nameExists && p.service > 0 {
		ttl = min(ttl, r.view.services.At(p.service-1).service.TTL)
	}
	if soa := p.zone.soa; soa != nil && name.Off == wire.HeaderLen {
		r.truncateUnless(r.b.FromTemplate(wire.Authority, soa, wire.HeaderLen+len(name.Name)-len(p.zone.name), ttl))
		return ttl
	}

	soa := p.zone.SOA
	r.truncateUnless(r.b.RRset(wire.Authority, r.ancestorRef(name, p.apexLabels), soa.Type, ttl, soa.Data))
	return ttl
}

// ancestorRef returns a reference to the ancestor of name, which must be r.name, that has the given number of labels.
func (r *Responder) ancestorRef(name wire.Ref, labels int) wire.Ref {
	if labels == r.name.labels {
		return name
	}
	a := wire.Ref{Name: ancestor(name.Name, r.name.labels, labels)}
	if name.Off == wire.HeaderLen && labels > 0 {
		a.Off = wire.HeaderLen + len(name.Name) - len(a.Name) // the question's name is never compressed
	}
	return a
}

// writeReferral writes a delegation's NS records and the zone's addresses for them. In-domain glue is required, because
// no other server has it (RFC 9471 section 3.1); other glue is omitted if it does not fit. If the referral only ends a
// CNAME chain (isQuestion is false), all of it is optional.
func (r *Responder) writeReferral(p *match, name wire.Ref, isQuestion bool) {
	r.key.set(name.Name)
	ns := p.owner.Find(dnszone.TypeNS)
	cut := r.ancestorRef(name, p.depth)
	if fits := r.b.RRset(wire.Authority, cut, ns.Type, ns.TTL, ns.Data); !fits {
		r.truncateUnless(!isQuestion)
		return
	}
	if r.wantsSignatures(p.zone) {
		r.writeDSOrProof(p, cut)
	}
	if r.hasSignedData {
		r.writeProofs() // they precede the glue
	}

	for _, inDomain := range [...]bool{true, false} {
		for _, target := range ns.Data {
			r.scratchKey.set(target)
			key := r.scratchKey.ancestor(r.scratchKey.labels)
			if !bytes.HasPrefix(key, r.key.ancestor(p.apexLabels)) || inDomain != bytes.HasPrefix(key, r.key.ancestor(p.depth)) {
				continue
			}

			owner := r.glueOwner(p)
			if r.wantsSignatures(p.zone) && r.addSignedNSAddresses(p.zone, target) {
				continue
			}
			if owner != nil {
				r.writeGlue(target, owner, inDomain && isQuestion)
			}
		}
	}
}

// glueOwner returns the owner of the addresses of the name server in r.scratchKey: that name, even if it is below a
// cut, or a matching wildcard. It returns nil if there is none.
func (r *Responder) glueOwner(p *match) *dnszone.Owner {
	k := &r.scratchKey
	if owner, ok := p.zone.Owners.Get(k.ancestorString(k.labels)); ok {
		return owner
	}

	for depth := k.labels; depth >= p.apexLabels; depth-- {
		if depth > p.apexLabels && r.view.names.zone(k.ancestor(depth)) != nil {
			return nil // in another zone, so no wildcard of this one matches
		}
		if _, ok := p.zone.Owners.Get(k.ancestorString(depth)); ok {
			owner, _ := p.zone.Owners.Get(k.wildcard(depth))
			return owner
		}
	}
	return nil
}

// writeGlue writes an owner's A and AAAA records to the additional section. If they are required and do not fit, it
// sets TC.
func (r *Responder) writeGlue(name []byte, owner *dnszone.Owner, required bool) {
	for _, typ := range [...]uint16{dnszone.TypeA, dnszone.TypeAAAA} {
		if set := owner.Find(typ); set != nil {
			fits := r.b.RRset(wire.Additional, wire.Ref{Name: name}, typ, set.TTL, set.Data)
			if required {
				r.truncateUnless(fits)
			}
		}
	}
}
