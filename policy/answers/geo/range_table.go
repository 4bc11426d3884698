package geo

import "net/netip"

// addrMap maps all IPv4 and IPv6 addresses to values, stored as runs. An IPv6 address that embeds an IPv4 address has
// the value of that address. In those ranges v6 holds the maximum of V as a marker, or the IPv4 value if all of IPv4
// has the same one.
type addrMap[V uint16 | uint32] struct {
	v4 runs4[V]
	v6 runs6[V]
}

// inEmbedding marks the IPv6 ranges that embed IPv4 addresses in runs of 32-bit values.
const inEmbedding = ^uint32(0)

// newAddrMap builds an addrMap from runs that cover each whole address family. It ignores the values of v6 in the
// embeddings.
func newAddrMap[V uint16 | uint32](v4 runs4[V], v6 runs6[V]) addrMap[V] {
	s := addrMap[V]{v4: v4}
	s.v4.finish()
	s.v6 = v6.overwrite(embeddingSpans(), s.embeddingValue())
	s.v6.finish()
	return s
}

// embeddingValue returns the value that v6 must hold in the embeddings. s.v4 must be complete.
func (s *addrMap[V]) embeddingValue() V {
	if v, ok := s.v4.uniform(); ok {
		return v // saves a lookup, and widens the neighbouring prefixes
	}
	return ^V(0)
}

// uniformAddrMap returns an addrMap in which every address has the value v.
func uniformAddrMap[V uint16 | uint32](v V) addrMap[V] {
	var v4 runs4[V]
	var v6 runs6[V]
	v4.append(0, v)
	v6.append(uint128{}, v)
	return newAddrMap(v4, v6)
}

// lookup returns the value at a, which must be valid, and the length of the widest prefix around a that has that value.
func (s *addrMap[V]) lookup(a netip.Addr) (v V, bits int) {
	if a.Is4() {
		return s.v4.lookup(toUint32(a))
	}

	x := toUint128(a)
	v, bits = s.v6.lookup(x)
	if v == ^V(0) {
		x4, shift, _ := extractIPv4(x)
		v, bits = s.v4.lookup(x4)
		bits += shift
	}
	return v, bits
}

// bytes returns the map's memory use in bytes.
func (s *addrMap[V]) bytes() int { return s.v4.bytes() + s.v6.bytes() }
