package snapshot

import (
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// clientSource is the address that a query is steered by: the client's subnet or the resolver's address.
type clientSource struct {
	addr       netip.Addr
	bits       int
	isResolver bool  // addr is the resolver's, replacing a private subnet
	minScope   uint8 // shortest scope that may be returned for the query's subnet
}

// init selects the address to steer by. That is the client's, unless the resolver sent a non-routable subnet. Many
// networks use the same private addresses, so such a subnet counts only if cidrs, places or measurements name it.
// Otherwise the resolver's address is used (RFC 7871 section 7.2.1).
func (src *clientSource) init(svc *Service, q *Query) {
	src.addr, src.bits = q.Client, q.Bits
	if !q.Told || q.Bits == 0 || !geo.Unroutable(q.Client, q.Bits) {
		return
	}
	if length, ok := svc.classifier.private.Find(q.Client, q.Bits); ok {
		src.minScope = uint8(length) // clients outside the named network are steered by their resolver
		return
	}
	*src = clientSource{addr: q.Resolver, bits: q.Resolver.BitLen(), isResolver: true, minScope: uint8(q.Bits)}
}

// clientSource returns the address to steer q by. Decide calls init directly to avoid the copy.
func (svc *Service) clientSource(q *Query) (src clientSource) {
	src.init(svc, q)
	return src
}

// SteeredBy returns the network that q is steered by: the client's subnet, or else the resolver's address. It does not
// allocate.
func (svc *Service) SteeredBy(q *Query) netip.Prefix {
	src := svc.clientSource(q)
	return netip.PrefixFrom(src.addr, src.bits)
}

// scope converts the scope found for the address to the scope for the response.
func (src *clientSource) scope(found uint8) uint8 {
	switch {
	case found == 0: // all clients get the same answer
		return 0
	case src.isResolver:
		return src.minScope
	}
	return max(found, src.minScope)
}
