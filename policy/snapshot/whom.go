package snapshot

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/geo"
)

// whom is whose address a service goes by.
type whom struct {
	addr    netip.Addr
	bits    int
	instead bool  // it is the resolver's, in place of a subnet that is not known
	least   uint8 // no shorter prefix may be told to hold for the answer, of the address that the query names
}

// settle finds whose address a service goes by. That is the client's, unless the resolver told of a subnet to which
// no route leads: many networks have the same, so it counts only where cidrs, places or measurements name it, and
// the resolver's own address does otherwise (RFC 7871 section 7.2.1).
func (w *whom) settle(svc *Service, q *Query) {
	w.addr, w.bits = q.Client, q.Bits
	if !q.Told || q.Bits == 0 || !geo.Unroutable(q.Client, q.Bits) {
		return
	}
	if length, ok := svc.geo.private.Find(q.Client, q.Bits); ok {
		w.least = uint8(length) // beyond what is named, others are known by other words
		return
	}
	*w = whom{addr: q.Resolver, bits: q.Resolver.BitLen(), instead: true, least: uint8(q.Bits)}
}

// whom is settle for callers that can afford a copy.
func (svc *Service) whom(q *Query) (w whom) {
	w.settle(svc, q)
	return w
}

// scope is what to say of a scope that was found for the address.
func (w *whom) scope(found uint8) uint8 {
	switch {
	case found == 0: // it is the same for everybody
		return 0
	case w.instead:
		return w.least
	}
	return max(found, w.least)
}
