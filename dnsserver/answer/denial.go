package answer

import (
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
)

// A presigned zone's NSEC3 iterations can cost more than a signature. Beyond these, they count against the budget.
const (
	freeIterations = 100
	iterationCost  = 150 * time.Nanosecond
)

// proof is an NSEC or NSEC3 record that a response needs. Proofs are collected first, because they follow the whole
// chain of answers, and because one record may serve several purposes.
type proof struct {
	zone  *zone
	owner *policy.Owner // nil for a name that does not exist
	key   string        // of the owner
	hash  sign.Hash     // with NSEC3

	covers   bool // it must reach to the next name in the chain
	tailored bool // it is made for this answer of a steered name, and lists neither CNAME nor the type asked for
}

// deny writes a negative answer of a signed zone.
func (r *Responder) deny(p *place, name wire.Ref) {
	ttl := r.negative(p, name)
	if !r.q.DO {
		return
	}
	apex := origin{zone: p.zone, owner: p.zone.Apex, name: ancestor(r.name.from(0), r.name.labels, p.top)}
	r.required(r.signatures(wire.Authority, r.ancestor(name, p.top), &apex, *p.zone.SOA, ttl))
	if p.kind == exists || p.zone.security.denial == policy.DenialCompact {
		r.proveLacking(p)
		return
	}
	encloser := r.proveEncloser(p.zone, int(p.encloser))
	r.proveAbsent(p.zone, r.wildcardAt(r.name, encloser))
}

// proveLacking proves which types a place has.
func (r *Responder) proveLacking(p *place) {
	z, from := p.zone, r.originOf(p, r.name)
	tailored := p.kind == exists && p.service > 0 && r.view.services.At(p.service-1).mayAnswer(r.q.Type)
	if z.security.denial == policy.DenialCompact {
		r.writeProof(&from, r.nsec(&proof{zone: z, owner: p.owner, tailored: tailored}, from.name))
		return
	}
	link, matches := r.linkAt(z, from.name)
	if !matches && z.security.hashes != nil { // left out by opt-out (RFC 5155 sections 7.2.4 and 7.2.7)
		r.proveEncloser(z, max(p.depth-1, p.top))
		return
	}
	link.covers, link.tailored = !matches, tailored // an NSEC chain covers an empty non-terminal
	r.need(link)
	if p.wild {
		r.proveEncloser(z, int(p.encloser))
	}
}

// mayAnswer reports whether the name's record in the chain would contradict NODATA for a type.
func (p *packed) mayAnswer(typ uint16) bool {
	_, ok := p.kind(typ)
	return ok
}

// proveEncloser proves that no ancestor of r.name has more than so many labels. It returns the labels of the closest
// provable encloser, which opt-out can make fewer (RFC 5155 section 7.2.1).
func (r *Responder) proveEncloser(z *zone, labels int) int {
	for ; z.security.hashes != nil; labels-- {
		if link, matches := r.linkAt(z, ancestor(r.name.from(0), r.name.labels, labels)); matches || labels == z.labels {
			r.need(link)
			break
		}
	}
	r.proveAbsent(z, ancestor(r.name.from(0), r.name.labels, labels+1))
	return labels
}

// proveAbsent proves that a name, in lower case, does not exist.
func (r *Responder) proveAbsent(z *zone, name []byte) {
	link, _ := r.linkAt(z, name)
	link.covers = true
	r.need(link)
}

// need adds a proof. Two different records at one owner would form a set that no signature covers, so they are merged.
func (r *Responder) need(link proof) {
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

// needsNSECBeside reports whether the response needs an NSEC record of another zone than z.
func (r *Responder) needsNSECBeside(z *zone) bool {
	for i := range r.proofs {
		if have := &r.proofs[i]; have.zone != z && have.zone.security.hashes == nil {
			return true
		}
	}
	return false
}

// linkAt returns the link of a zone's chain that matches or covers a name in lower case.
func (r *Responder) linkAt(z *zone, name []byte) (link proof, matches bool) {
	link.zone = z
	chain := z.security.hashes
	if chain == nil {
		r.glue.set(name)
		key := r.glue.text(r.glue.n)
		link.key, link.owner = z.linkedUpTo(key)
		return link, link.key == key
	}
	if !r.required(r.canHash(chain)) {
		return link, false
	}
	hash := chain.params.hash(name)
	if found, ok := chain.at(hash); ok {
		link.key, link.hash = found.key, found.hash
		link.owner, _ = z.Owners.Get(found.key)
	}
	return link, link.hash == hash
}

// canHash reports whether a name can be looked up in a chain now, or notes the obstacle.
func (r *Responder) canHash(chain *hashChain) bool {
	if r.Outcome.Obstacle != NoObstacle {
		return false
	}
	if chain.links.Load() == nil {
		r.Outcome.Obstacle = Hashing
		return false
	}
	n := chain.params.iterations()
	return n <= freeIterations || r.afford(time.Duration(n)*iterationCost, true)
}

// writeProofs writes the proofs collected so far.
func (r *Responder) writeProofs() {
	for i := 0; i < len(r.proofs) && r.flags&wire.FlagTC == 0; i++ {
		link := &r.proofs[i]
		from := origin{zone: link.zone, owner: link.owner}
		if link.zone.security.hashes != nil {
			from.name = link.hash.AppendOwner(r.starred[:0], link.zone.Name)
			r.writeProof(&from, r.nsec3(link))
			continue
		}
		r.star.setKey(link.key)
		from.name = r.star.from(0)
		r.writeProof(&from, r.nsec(link, from.name))
	}
	r.proofs = r.proofs[:0]
}

func (r *Responder) writeProof(from *origin, set policy.RRset) {
	r.required(r.signed(wire.Authority, wire.Ref{Name: from.name}, from, set, set.TTL))
}
