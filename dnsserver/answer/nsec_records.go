package answer

import (
	"slices"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// typeNXNAME marks, in a compact denial, a name that does not exist (RFC 9824 section 2).
const typeNXNAME = 128

// inNSECChain reports whether an owner has an NSEC record, assuming that it is not occluded.
func (z *zone) inNSECChain(o *dnszone.Owner) bool {
	if z.Presigned {
		return o.Find(dnszone.TypeNSEC) != nil
	}
	return len(o.RRsets) > 0 || o.Service > 0
}

// nsecPredecessor returns the last owner in the NSEC chain whose sort key is not after last, or nil.
func (z *zone) nsecPredecessor(last string) (key string, owner *dnszone.Owner) {
	z.Owners.Descend(last, func(k string, o *dnszone.Owner) bool {
		key, owner = k, o
		return (len(o.RRsets) == 0 && o.Service == 0) || isNSEC3Only(o)
	})
	if above, by := occludedBy(z.Zone, z.keyLen, key); by != nil {
		key, owner = above, by
	}
	if !z.inNSECChain(owner) {
		return "", nil
	}

	return key, owner
}

// nsecSuccessor returns the name that follows the given one in the NSEC chain.
func (r *Responder) nsecSuccessor(z *zone, name []byte, o *dnszone.Owner) []byte {
	r.scratchKey.set(name)
	key := r.scratchKey.ancestorString(r.scratchKey.labels)
	next := append(r.next.buf[:0], z.name...)
	if occludes(z.Zone, o) {
		if o == z.Apex {
			return next
		}
		r.scratchKey.buf[len(key)-1] = 1 // replacing the label's final 0 sorts after all names below
	}

	z.Owners.Ascend(key, func(k string, other *dnszone.Owner) bool {
		if k == key || !z.inNSECChain(other) {
			return true
		}
		r.next.setKey(k)
		next = r.next.suffix(0)
		return false
	})
	return next
}

// nsecAt returns the NSEC record of a name, if it has one.
func (r *Responder) nsecAt(from *signingContext) (set dnszone.RRset, ok bool) {
	z := from.zone
	if z.security.nsec3 != nil || (z.security.denial != zonesign.DenialCompact && !z.inNSECChain(from.owner)) {
		return set, false
	}
	return r.buildNSEC(&proof{zone: z, owner: from.owner}, from.name), true
}

// buildNSEC returns the NSEC record for a proof at a name. It is valid until the next record is built.
func (r *Responder) buildNSEC(link *proof, name []byte) dnszone.RRset {
	z := link.zone
	compact := z.security.denial == zonesign.DenialCompact
	var next []byte
	switch {
	case z.Presigned:
		return *link.owner.Find(dnszone.TypeNSEC)
	case compact && link.owner != nil && isDelegation(z.Zone, link.owner): // RFC 9824 section 3.4
		next = sign.AppendSibling(r.next.buf[:0], name, z.Name)
	case compact || (link.tailored && !link.covers):
		next = sign.AppendSuccessor(r.next.buf[:0], name, z.Name)
	default:
		next = r.nsecSuccessor(z, name, link.owner)
	}

	r.record[0] = sign.AppendNSEC(r.record[0][:0], next, r.bitmapTypes(link))
	return dnszone.RRset{Type: dnszone.TypeNSEC, TTL: r.proofTTL(link), Data: r.record[:]}
}

// buildNSEC3 returns the NSEC3 record for a proof. It is valid until the next record is built.
func (r *Responder) buildNSEC3(link *proof) dnszone.RRset {
	if link.zone.Presigned {
		return *link.owner.Find(dnszone.TypeNSEC3)
	}
	next := incrementHash(link.hash)
	if !link.tailored || link.covers {
		next = link.zone.security.nsec3.nextHash(link.hash)
	}
	r.record[0] = sign.AppendNSEC3(r.record[0][:0], next, r.bitmapTypes(link))
	return dnszone.RRset{Type: dnszone.TypeNSEC3, TTL: r.proofTTL(link), Data: r.record[:]}
}

// proofTTL returns the TTL of a proof's record: the service's if the record is tailored, and otherwise the zone's
// negative TTL.
func (r *Responder) proofTTL(link *proof) uint32 {
	if link.tailored {
		return r.view.services.At(link.owner.Service - 1).service.TTL
	}
	return link.zone.NegativeTTL // RFC 9077
}

// bitmapTypes returns the types to list in a proof's type bitmap.
func (r *Responder) bitmapTypes(link *proof) []uint16 {
	z, o := link.zone, link.owner
	r.types = sign.BitmapTypes(z.security.denial, r.typesAt(o), o != nil && isDelegation(z.Zone, o))
	if link.tailored {
		r.types = slices.DeleteFunc(r.types, func(typ uint16) bool { return typ == dnszone.TypeCNAME || typ == r.q.Type })
	}
	return r.types
}

// typesAt returns the types that an owner can answer with, whatever the health of its endpoints.
func (r *Responder) typesAt(o *dnszone.Owner) []uint16 {
	r.types = r.types[:0]
	if o == nil {
		return append(r.types, typeNXNAME)
	}

	for i := range o.RRsets {
		r.types = append(r.types, o.RRsets[i].Type)
	}

	if o.Service > 0 {
		r.types = r.view.snapshot.Services.At(o.Service - 1).AppendTypes(r.types)
	}
	return r.types
}
