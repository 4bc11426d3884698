package answer

import (
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// A presigned zone's NSEC3 iterations can cost more than a signature. Hashes with more than freeIterations are charged
// to the signing budget.
const (
	freeIterations = 100
	iterationCost  = 150 * time.Nanosecond
)

// proof is an NSEC or NSEC3 record that a response needs. Proofs are collected first, because they follow the whole
// chain of answers, and because one record may serve several purposes.
type proof struct {
	zone  *zone
	owner *dnszone.Owner // nil for a name that does not exist
	key   string         // the owner's sort key
	hash  sign.Hash      // with NSEC3

	covers   bool // it must span the gap to the next name in the chain
	tailored bool // built for this answer of a steered name; omits CNAME and the queried type
}

// writeSignedDenial writes a negative answer from a signed zone: the SOA record and, if DO is set, its signatures. It
// also collects the proofs.
func (r *Responder) writeSignedDenial(p *match, name wire.Ref) {
	ttl := r.writeNegativeSOA(p, name)
	if !r.q.DO {
		return
	}

	apex := signingContext{zone: p.zone, owner: p.zone.Apex, name: ancestor(r.name.suffix(0), r.name.labels, p.apexLabels)}
	r.truncateUnless(r.writeSignatures(wire.Authority, r.ancestorRef(name, p.apexLabels), &apex, *p.zone.SOA, ttl))
	if p.kind == nameExists || p.zone.security.denial == zonesign.DenialCompact {
		r.proveNoData(p)
		return
	}

	encloser := r.proveEncloser(p.zone, int(p.encloser))
	r.proveAbsent(p.zone, r.wildcardAt(r.name, encloser))
}

// proveNoData adds the proof of which types exist at p.
func (r *Responder) proveNoData(p *match) {
	z, from := p.zone, r.signingContextOf(p, r.name)
	tailored := p.kind == nameExists && p.service > 0 && r.view.services.At(p.service-1).mayAnswer(r.q.Type)
	if z.security.denial == zonesign.DenialCompact {
		r.writeProof(&from, r.buildNSEC(&proof{zone: z, owner: p.owner, tailored: tailored}, from.name))
		return
	}

	link, matches := r.findProof(z, from.name)
	if !matches && z.security.nsec3 != nil { // left out by opt-out (RFC 5155 sections 7.2.4 and 7.2.7)
		r.proveEncloser(z, max(p.depth-1, p.apexLabels))
		return
	}

	link.covers, link.tailored = !matches, tailored // in an NSEC chain, an empty non-terminal is covered
	r.addProof(link)
	if p.wildcard {
		r.proveEncloser(z, int(p.encloser))
	}
}

// mayAnswer reports whether the service can answer with a type, in which case its ordinary NSEC or NSEC3 record would
// contradict NODATA.
func (p *packedService) mayAnswer(typ uint16) bool {
	_, ok := p.kind(typ)
	return ok
}

// proveEncloser adds the proof that no existing ancestor of r.name has more than the given number of labels. It returns
// the labels of the closest provable encloser, which may be fewer with opt-out (RFC 5155 section 7.2.1).
func (r *Responder) proveEncloser(z *zone, labels int) int {
	for ; z.security.nsec3 != nil; labels-- {
		if link, matches := r.findProof(z, ancestor(r.name.suffix(0), r.name.labels, labels)); matches || labels == z.labels {
			r.addProof(link)
			break
		}
	}
	r.proveAbsent(z, ancestor(r.name.suffix(0), r.name.labels, labels+1))
	return labels
}

// proveAbsent adds the proof that a lower-case name does not exist.
func (r *Responder) proveAbsent(z *zone, name []byte) {
	link, _ := r.findProof(z, name)
	link.covers = true
	r.addProof(link)
}

// addProof adds a proof to the response. It merges proofs with the same owner, because two different records there
// would form an RRset that no signature covers.
func (r *Responder) addProof(link proof) {
	if link.owner == nil {
		return // the chain is not ready, or a presigned zone came without one
	}

	for i := range r.proofs {
		if have := &r.proofs[i]; have.zone == link.zone && have.key == link.key {
			have.covers, have.tailored = have.covers || link.covers, have.tailored || link.tailored
			return
		}
	}
	r.proofs = append(r.proofs, link)
}

// needsNSECOutside reports whether the response needs an NSEC record from a zone other than z.
func (r *Responder) needsNSECOutside(z *zone) bool {
	for i := range r.proofs {
		if have := &r.proofs[i]; have.zone != z && have.zone.security.nsec3 == nil {
			return true
		}
	}
	return false
}

// findProof returns the record of z's NSEC or NSEC3 chain that matches or covers a lower-case name, and reports whether
// it matches.
func (r *Responder) findProof(z *zone, name []byte) (link proof, matches bool) {
	link.zone = z
	chain := z.security.nsec3
	if chain == nil {
		r.scratchKey.set(name)
		key := r.scratchKey.ancestorString(r.scratchKey.labels)
		link.key, link.owner = z.nsecPredecessor(key)
		return link, link.key == key
	}

	if !r.truncateUnless(r.canHash(chain)) {
		return link, false
	}

	hash := chain.params.hash(name)
	if found, ok := chain.find(hash); ok {
		link.key, link.hash = found.key, found.hash
		link.owner, _ = z.Owners.Get(found.key)
	}
	return link, link.hash == hash
}

// canHash reports whether the NSEC3 chain is ready and the budget allows hashing a name. If not, it records the
// obstacle.
func (r *Responder) canHash(chain *nsec3Chain) bool {
	if r.Outcome.Obstacle != NoObstacle {
		return false
	}
	if linksOf(chain) == nil {
		r.Outcome.Obstacle = Hashing
		return false
	}
	n := chain.params.iterations()
	return n <= freeIterations || r.chargeBudget(time.Duration(n)*iterationCost, true)
}

// writeProofs writes the proofs collected so far to the authority section.
func (r *Responder) writeProofs() {
	for i := 0; i < len(r.proofs) && r.flags&wire.FlagTC == 0; i++ {
		link := &r.proofs[i]
		from := signingContext{zone: link.zone, owner: link.owner}
		if link.zone.security.nsec3 != nil {
			from.name = link.hash.AppendOwner(r.wildcardBuf[:0], link.zone.Name)
			r.writeProof(&from, r.buildNSEC3(link))
			continue
		}

		r.wildcardName.setKey(link.key)
		from.name = r.wildcardName.suffix(0)
		r.writeProof(&from, r.buildNSEC(link, from.name))
	}
	r.proofs = r.proofs[:0]
}

// writeProof writes one signed NSEC or NSEC3 RRset, or sets TC.
func (r *Responder) writeProof(from *signingContext, set dnszone.RRset) {
	r.truncateUnless(r.writeSigned(wire.Authority, wire.Ref{Name: from.name}, from, set, set.TTL))
}
