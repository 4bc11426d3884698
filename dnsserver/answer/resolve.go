package answer

import (
	"bytes"
	"hash/maphash"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
)

// zoneSeed seeds the hash in Outcome.Zone.
var zoneSeed = maphash.MakeSeed()

// maxChain is the most CNAMEs, stored or synthesized, in one answer.
const maxChain = 16

// match is the result of looking up a name: its zone, its owner, and how it matched.
type place struct {
	zone  *zone // nil if the name is outside all zones
	top   int   // labels in the zone's name
	owner *policy.Owner
	seat  *seat // the owner's entry, if known

	service int32 // copy of Owner.Service
	depth   int   // labels in the owner's name; for a wildcard, in the queried name
	kind    kind
	wild    bool // owner is a wildcard that matches the name

	signed   bool  // answerSignedLink writes the answer
	encloser uint8 // labels in the closest encloser of a missing or wildcard-matched name
}

// matchKind classifies the result of a name lookup.
type kind uint8

const (
	exists     kind = iota // owner is the name itself, or a matching wildcard
	nothing                // neither the name nor a matching wildcard exists
	delegated              // owner is a zone cut at or above the name
	redirected             // owner has a DNAME and is above the name
)

// resolve looks up the question and writes the answer, following CNAMEs and DNAMEs (RFC 1034 section 4.3.2).
func (r *Responder) resolve() {
	name := wire.Ref{Name: r.q.Name, Off: wire.HeaderLen}
	r.links[0], r.given, r.leads.data = name.Off, 0, nil
	for link := 0; ; {
		var p place
		if a := r.req.Asked; link == 0 && a != nil && a.seat != nil && r.q.Type != policy.TypeDS {
			r.name = &a.name
			p = r.near(r.name, a.seat, a.depth)
		} else {
			r.name = &r.own
			r.name.set(name.Name)
			p = r.locate(r.name)
		}
		if link == 0 && p.zone != nil {
			r.Outcome.Zone = p.zone.sum
		}
		if p.zone == nil {
			if link == 0 { // a chain that leaves all zones just ends
				r.rcode, r.extra.EDE = wire.Refused, wire.NotAuthoritative
			}
			return
		}
		if r.secured && r.needsNSECBeside(p.zone) {
			return // the resolver queries for the rest of the chain
		}
		p.signed = p.zone.security != nil && r.enterSigned(&p)
		if p.kind == delegated && !p.zone.Expired {
			r.referral(&p, name, link == 0)
			return
		}
		if !p.zone.usable() { // a broken or expired zone cannot deny anything (D-35)
			if link == 0 {
				r.rcode, r.extra.EDE = wire.ServFail, wire.InvalidData
			}
			return
		}
		r.flags |= wire.FlagAA
		target, off := r.step(&p, name)
		if link++; target == nil || off == 0 || link == maxChain || r.visited(link, target) {
			return
		}
		r.links[link], name = off, wire.Ref{Name: target, Off: off}
	}
}

// answerLink writes the answer for one name in a chain. For a CNAME or DNAME, it returns the next name to resolve and
// its offset in the message.
func (r *Responder) step(p *place, name wire.Ref) (target []byte, off int) {
	if p.signed {
		return r.signedStep(p, name)
	}
	switch p.kind {
	case nothing:
		r.rcode = wire.NXDomain
		r.negative(p, name)
		return nil, 0
	case redirected:
		return r.redirect(p, name)
	}
	return r.data(p, name)
}

// inChain reports whether name is among the first links of the CNAME chain, which would make a loop.
func (r *Responder) visited(links int, name []byte) bool {
	for _, off := range r.links[:links] {
		if r.b.Same(off, name) {
			return true
		}
	}
	return false
}

// find looks up a name in the name index, falling back to its closest ancestor and any wildcard below that. hash is the
// name's hash, or 0 to compute it.
func (r *Responder) find(w *wireName, sum uint64) place {
	if sum == 0 {
		sum = w.sum(0)
	}
	if s := r.view.names.find(w.from(0), sum); s != nil {
		return r.near(w, s, w.labels)
	}
	if s, depth := r.view.names.above(w); s != nil {
		return r.near(w, s, depth)
	}
	return place{}
}

// locate is like find, but also handles DS queries. A DS record belongs to the parent zone, whose names at and below
// the child's apex are not indexed.
func (r *Responder) locate(w *wireName) place {
	if r.q.Type != policy.TypeDS {
		return r.find(w, 0)
	}
	return r.walked(w)
}

// findByWalk is like find, but uses walkZone instead of the name index.
func (r *Responder) walked(w *wireName) place {
	r.key.set(w.from(0))
	p := r.walk(&r.key)
	if p.owner != nil {
		p.service = p.owner.Service
	}
	return p
}

// matchFromEntry returns the match for a name, given the entry of the name or its closest ancestor, and the number of
// labels in that entry's name.
func (r *Responder) near(w *wireName, s *seat, depth int) place {
	names := r.view.names
	zone := names.zones[s.zone]
	p := place{zone: zone, top: zone.labels, owner: s.owner, seat: s, service: s.service, depth: depth}
	switch {
	case s.shape&isCut != 0:
		p.kind = delegated
	case depth == w.labels:
	case s.shape&isDNAME != 0:
		p.kind = redirected
	default:
		// This is the closest encloser. Only a wildcard directly below it applies (RFC 4592 section 3.3.1).
		p.depth, p.kind, p.owner, p.seat, p.service = w.labels, nothing, nil, nil, 0
		p.encloser = uint8(depth)
		if s.shape&hasStar != 0 {
			p.kind, p.wild = exists, true
			star := &r.star
			star.set(r.wildcardAt(w, depth))
			if p.seat = names.find(star.from(0), star.sum(0)); p.seat != nil && p.seat.zone == s.zone {
				p.owner = p.seat.owner
			} else { // a child zone has the wildcard's name
				p.seat = nil
				r.glue.set(star.from(0))
				p.owner, _ = zone.Owners.Get(r.glue.text(r.glue.n))
			}
			p.service = p.owner.Service
		}
	}
	return p
}

// walkZone looks up a name without the name index, descending label by label from its zone's apex.
func (r *Responder) walk(k *key) place {
	zone, top := r.zoneOf(k, k.n)
	if r.q.Type == policy.TypeDS && zone != nil && top == k.n {
		// A DS record belongs to the parent. The child denies it only if the parent is not served here (RFC 4035
		// section 3.1.4.1).
		if parent, t := r.zoneOf(k, k.n-1); parent != nil {
			zone, top = parent, t
		}
	}
	if zone == nil {
		return place{}
	}
	p := place{zone: zone, top: top, owner: zone.Apex, depth: top}
	for ; ; p.depth++ {
		if p.depth > top && p.owner.Find(policy.TypeNS) != nil && (p.depth < k.n || r.q.Type != policy.TypeDS) {
			p.kind = delegated
			return p
		}
		if p.depth == k.n {
			return p
		}
		if p.owner.Find(policy.TypeDNAME) != nil {
			p.kind = redirected
			return p
		}
		next, ok := zone.Owners.Get(k.text(p.depth + 1))
		if !ok || zone.Presigned && onlyHash(next) {
			p.encloser = uint8(p.depth)
			if p.owner, ok = zone.Owners.Get(k.wildcard(p.depth)); !ok {
				p.kind = nothing
			}
			p.depth, p.wild = k.n, ok
			return p
		}
		p.owner = next
	}
}

// enclosingZone returns the deepest zone that contains the name in k and whose apex has at most the given number of
// labels, and the apex's number of labels.
func (r *Responder) zoneOf(k *key, labels int) (*zone, int) {
	for ; labels >= 0; labels-- {
		if z := r.view.names.zone(k.at(labels)); z != nil {
			return z, labels
		}
	}
	return nil, 0
}

// answerExisting writes the answer for a name that exists. For a CNAME, it returns the next name to resolve and its
// offset.
func (r *Responder) data(p *place, name wire.Ref) (target []byte, off int) {
	if p.service > 0 {
		if target, off, done := r.steered(p, name); done {
			return target, off
		}
	}
	if r.q.Type == policy.TypeANY && len(p.owner.RRsets) > 0 {
		set := &p.owner.RRsets[0]
		r.answer(name, set)
		return nil, 0
	}
	if p.seat != nil && name.Off == wire.HeaderLen && r.ready(p.seat, p.wild) {
		return nil, 0
	}
	if set := p.owner.Find(r.q.Type); set != nil {
		// A chain may lead back to a DNAME that it already passed through.
		if set.Type != policy.TypeDNAME || p.wild || !r.again(set) {
			r.answer(name, set)
		}
		return nil, 0
	}
	if set := p.owner.Find(policy.TypeCNAME); set != nil {
		return r.alias(name, set.TTL, set.Data[0])
	}
	r.negative(p, name)
	return nil, 0
}

// usable reports whether a zone is neither broken nor expired.
func (z *zone) usable() bool { return z.SOA != nil && !z.Expired }

// servesUnsigned reports whether z is usable and its records go into this response without signatures.
func (r *Responder) plain(z *zone) bool { return z.usable() && !r.signs(z) }

// writeAnswer writes an RRset to the answer section, or sets TC. It reports whether the RRset fit.
func (r *Responder) answer(name wire.Ref, set *policy.RRset) bool {
	return r.answered(name, r.b.RRset(wire.Answer, name, set.Type, set.TTL, set.Data), set.Type, set.Data)
}

// truncateUnless sets TC unless required data fit in the response (RFC 2181 section 9). It returns fits.
func (r *Responder) required(fits bool) bool {
	if !fits {
		r.flags |= wire.FlagTC
	}
	return fits
}

// writeCNAME writes a CNAME record. It returns the target and its offset, or nil if the chain ends because the record
// did not fit or is itself the answer.
func (r *Responder) alias(name wire.Ref, ttl uint32, target []byte) ([]byte, int) {
	off, fits := r.b.Record(wire.Answer, name, policy.TypeCNAME, ttl, target)
	if !r.required(fits) || r.q.Type == policy.TypeCNAME || r.q.Type == policy.TypeANY {
		return nil, 0
	}
	return target, off
}

// followDNAME writes a DNAME record and the CNAME synthesized from it (RFC 6672 section 3.2). It returns the next name
// to resolve and its offset.
func (r *Responder) redirect(p *place, name wire.Ref) (target []byte, off int) {
	set := p.owner.Find(policy.TypeDNAME)
	owner := r.ancestor(name, p.depth)
	if !r.again(set) && (!r.answer(owner, set) || r.signs(p.zone) && !r.signAt(p, wire.Answer, owner, set)) {
		return nil, 0
	}
	prefix, to := name.Name[:len(name.Name)-len(owner.Name)], set.Data[0]
	if len(prefix)+len(to) > policy.MaxName {
		r.rcode = wire.YXDomain
		return nil, 0
	}
	r.turn ^= 1 // name may be in the buffer that was used last
	made := append(append(r.made[r.turn][:0], prefix...), to...)
	target, off = r.alias(name, set.TTL, made)
	r.key.set(name.Name)
	if r.glue.set(to); bytes.HasPrefix(r.glue.at(r.glue.n), r.key.at(p.depth)) {
		return nil, 0 // the DNAME points below itself and would never end, so stop after one link
	}
	return target, off
}

// seenDNAME reports whether a DNAME is already in the response, and records it if not, so that no record appears twice.
func (r *Responder) again(set *policy.RRset) bool {
	for _, d := range r.dnames[:r.given] {
		if d == set {
			return true
		}
	}
	r.dnames[r.given] = set
	r.given++
	return false
}

// writeNegativeSOA writes the SOA record of a negative answer, and returns its TTL (RFC 2308 section 3). For a steered
// name the TTL is capped at the service's.
func (r *Responder) negative(p *place, name wire.Ref) (ttl uint32) {
	ttl = p.zone.NegativeTTL
	if p.kind == exists && p.service > 0 {
		ttl = min(ttl, r.view.services.At(p.service-1).service.TTL)
	}
	if soa := p.zone.soa; soa != nil && name.Off == wire.HeaderLen {
		r.required(r.b.Stencil(wire.Authority, soa, wire.HeaderLen+len(name.Name)-len(p.zone.name), ttl))
		return ttl
	}
	soa := p.zone.SOA
	r.required(r.b.RRset(wire.Authority, r.ancestor(name, p.top), soa.Type, ttl, soa.Data))
	return ttl
}

// ancestorRef returns a reference to the ancestor of name, which must be r.name, that has the given number of labels.
func (r *Responder) ancestor(name wire.Ref, labels int) wire.Ref {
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
func (r *Responder) referral(p *place, name wire.Ref, alone bool) {
	r.key.set(name.Name)
	ns := p.owner.Find(policy.TypeNS)
	cut := r.ancestor(name, p.depth)
	if fits := r.b.RRset(wire.Authority, cut, ns.Type, ns.TTL, ns.Data); !fits {
		r.required(!alone)
		return
	}
	if r.signs(p.zone) {
		r.secureReferral(p, cut)
	}
	if r.secured {
		r.writeProofs() // they precede the glue
	}
	for _, within := range [...]bool{true, false} {
		for _, target := range ns.Data {
			r.glue.set(target)
			key := r.glue.at(r.glue.n)
			if !bytes.HasPrefix(key, r.key.at(p.top)) || within != bytes.HasPrefix(key, r.key.at(p.depth)) {
				continue
			}
			owner := r.glueAt(p)
			if r.signs(p.zone) && r.signedAddresses(p.zone, target) {
				continue
			}
			if owner != nil {
				r.addresses(target, owner, within && alone)
			}
		}
	}
}

// glueOwner returns the owner of the addresses of the name server in r.scratchKey: that name, even if it is below a
// cut, or a matching wildcard. It returns nil if there is none.
func (r *Responder) glueAt(p *place) *policy.Owner {
	k := &r.glue
	if owner, ok := p.zone.Owners.Get(k.text(k.n)); ok {
		return owner
	}
	for depth := k.n; depth >= p.top; depth-- {
		if depth > p.top && r.view.names.zone(k.at(depth)) != nil {
			return nil // in another zone, so no wildcard of this one matches
		}
		if _, ok := p.zone.Owners.Get(k.text(depth)); ok {
			owner, _ := p.zone.Owners.Get(k.wildcard(depth))
			return owner
		}
	}
	return nil
}

// writeGlue writes an owner's A and AAAA records to the additional section. If they are required and do not fit, it
// sets TC.
func (r *Responder) addresses(name []byte, owner *policy.Owner, required bool) {
	for _, typ := range [...]uint16{policy.TypeA, policy.TypeAAAA} {
		if set := owner.Find(typ); set != nil {
			fits := r.b.RRset(wire.Additional, wire.Ref{Name: name}, typ, set.TTL, set.Data)
			if required {
				r.required(fits)
			}
		}
	}
}
