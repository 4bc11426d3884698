package snapshot

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/geo"
)

// clientSource is the address that a query is steered by: the client's subnet or the resolver's address.
type whom struct {
	addr    netip.Addr
	bits    int
	instead bool  // addr is the resolver's, replacing a private subnet
	least   uint8 // shortest scope that may be returned for the query's subnet
}

// init selects the address to steer by. That is the client's, unless the resolver sent a non-routable subnet. Many
// networks use the same private addresses, so such a subnet counts only if cidrs, places or measurements name it.
// Otherwise the resolver's address is used (RFC 7871 section 7.2.1).
func (w *whom) settle(svc *Service, q *Query) {
	w.addr, w.bits = q.Client, q.Bits
	if !q.Told || q.Bits == 0 || !geo.Unroutable(q.Client, q.Bits) {
		return
	}
	if length, ok := svc.geo.private.Find(q.Client, q.Bits); ok {
		w.least = uint8(length) // clients outside the named network are steered by their resolver
		return
	}
	*w = whom{addr: q.Resolver, bits: q.Resolver.BitLen(), instead: true, least: uint8(q.Bits)}
}

// clientSource returns the address to steer q by. Decide calls init directly to avoid the copy.
func (svc *Service) whom(q *Query) (w whom) {
	w.settle(svc, q)
	return w
}

// scope converts the scope found for the address to the scope for the response.
func (w *whom) scope(found uint8) uint8 {
	switch {
	case found == 0: // all clients get the same answer
		return 0
	case w.instead:
		return w.least
	}
	return max(found, w.least)
}
