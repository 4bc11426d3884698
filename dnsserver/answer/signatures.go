package answer

import (
	"encoding/binary"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// The debts of the signing budget at which signing stops. It stops first for names that clients invent, so that a flood
// of them cannot keep the zone's own records, such as the answer after a failover, from being signed.
const (
	maxInventedDebt = 20 * time.Millisecond
	maxDataDebt     = 400 * time.Millisecond
)

// Obstacle is the reason why a response could not be signed.
type Obstacle uint8

// The obstacles. NoKey causes SERVFAIL. The others are temporary, and cause a truncated response.
const (
	NoObstacle Obstacle = iota
	OverBudget
	Hashing // the zone's NSEC3 chain is still being built
	NoKey
	NumObstacles // the number of values above
)

// signingContext identifies the zone and owner of an RRset, which determine its signatures.
type signingContext struct {
	zone     *zone
	owner    *dnszone.Owner // holds the signatures in a presigned zone
	name     []byte         // the owner name that is signed, in lower case
	invented bool           // the client chose the name
}

// signingContextOf returns the signing context of the records at p, the match for name. It is valid until the next
// call.
func (r *Responder) signingContextOf(p *match, name *wireName) signingContext {
	o := signingContext{zone: p.zone, owner: p.owner, name: ancestor(name.suffix(0), name.labels, p.depth)}
	if p.needsWildcardProof() {
		o.name = r.wildcardAt(name, int(p.encloser))
	} else {
		o.invented = p.wildcard || p.kind == nameMissing
	}
	return o
}

// needsWildcardProof reports whether the records at p, in a signed zone, carry a wildcard's signatures, which need a
// proof that the name does not exist. Compact denial instead signs them as if the name existed (RFC 9824 section 3.3).
func (p *match) needsWildcardProof() bool {
	return p.wildcard && p.zone.security.denial != zonesign.DenialCompact
}

// wildcardAt returns the wildcard below name's ancestor with the given number of labels. It is valid until the next
// call.
func (r *Responder) wildcardAt(name *wireName, labels int) []byte {
	return append(append(r.wildcardBuf[:0], 1, '*'), ancestor(name.suffix(0), name.labels, labels)...)
}

// writeSigned writes an RRset and, if DO is set, its signatures. It writes both or neither, and reports which. set.TTL
// is the original TTL, and ttl is the one to send.
func (r *Responder) writeSigned(section wire.Section, name wire.Ref, from *signingContext, set dnszone.RRset, ttl uint32) bool {
	mark := r.b.Mark()
	if r.b.RRset(section, name, set.Type, ttl, set.Data) && (!r.q.DO || r.writeSignatures(section, name, from, set, ttl)) {
		return true
	}
	r.b.Rollback(mark)
	return false
}

// writeSignatures writes the RRSIG records of an RRset, signing it if they are not cached. It returns false if they do
// not fit, or if there is an obstacle.
func (r *Responder) writeSignatures(section wire.Section, name wire.Ref, from *signingContext, set dnszone.RRset, ttl uint32) bool {
	keys := from.zone.security.keys
	if keys == nil {
		return r.writePresigned(section, name, from.owner, set.Type, ttl)
	}

	r.subject.Set(keys, from.name, set)
	r.subject.Invented = from.invented
	found, ok := r.Signatures.Find(&r.subject, r.req.SigningTime)
	if !ok {
		found, ok = r.signNow()
	}
	return ok && r.b.PackedWithOwner(section, name, ttl, found)
}

// writePresigned writes a presigned zone's stored RRSIG records for a type, and reports whether they fit.
func (r *Responder) writePresigned(section wire.Section, name wire.Ref, o *dnszone.Owner, covered uint16, ttl uint32) bool {
	all := o.Find(dnszone.TypeRRSIG)
	if all == nil {
		return true
	}

	for _, data := range all.Data {
		if len(data) >= 2 && binary.BigEndian.Uint16(data) == covered {
			if _, fits := r.b.Record(section, name, dnszone.TypeRRSIG, ttl, data); !fits {
				return false
			}
		}
	}
	return true
}

// signNow signs r.subject if the budget allows it, and otherwise records the obstacle.
func (r *Responder) signNow() (made sigcache.Signatures, ok bool) {
	if r.Outcome.Obstacle != NoObstacle || !r.chargeBudget(r.subject.Cost(), r.subject.Invented) {
		return made, false
	}
	made, err := r.Signatures.Sign(&r.subject, r.req.SigningTime)
	if err != nil {
		r.Outcome.Obstacle = NoKey
	}
	return made, err == nil
}

// chargeBudget charges cost to the signing budget. If the budget is exhausted, it records the obstacle and returns
// false.
func (r *Responder) chargeBudget(cost time.Duration, invented bool) bool {
	budget, maxDebt := r.req.Budget, maxDataDebt
	if invented {
		maxDebt = maxInventedDebt
	}

	switch {
	case budget == nil || r.req.Trusted:
	case r.prepaid:
		r.prepaid = false
	case !r.req.Waited && budget.Debt(r.req.Mono) > maxDebt:
		r.Outcome.Obstacle, r.Outcome.Cost = OverBudget, cost
		return false
	default:
		budget.Spend(cost, r.req.Mono)
	}

	return true
}

// endSigned writes the proofs. If the response is incomplete, it removes all records, so that none is sent without its
// signature or proof.
func (r *Responder) endSigned() {
	r.writeProofs()
	if r.flags&wire.FlagTC == 0 {
		return
	}
	r.b.Clear(r.q)
	r.svcb.data = nil
	if r.Outcome.Obstacle == NoKey {
		r.rcode = wire.ServFail
		r.flags &= wire.FlagRD
		r.extra.EDE = wire.NotReady
	}
}
