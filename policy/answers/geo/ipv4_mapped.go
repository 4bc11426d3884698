package geo

import (
	"encoding/binary"
	"net/netip"
)

// span is an inclusive range of IPv6 addresses.
type span struct{ first, last uint128 }

// embeddings lists the IPv6 prefixes whose addresses embed an IPv4 address, with its position in the 128 bits and
// whether its bits are inverted.
var embeddings = [...]struct {
	span
	shift   int // number of bits before the IPv4 address
	flipped bool
}{
	{span{uint128{0, 0xffff << 32}, uint128{0, 0xffff<<32 | 0xffffffff}}, 96, false},         // ::ffff:0:0/96, IPv4-mapped, RFC 4291 section 2.5.5.2
	{span{uint128{0x64ff9b << 32, 0}, uint128{0x64ff9b << 32, 0xffffffff}}, 96, false},       // 64:ff9b::/96, NAT64, RFC 6052 section 2.1
	{span{uint128{0x20010000 << 32, 0}, uint128{0x20010000_ffffffff, ^uint64(0)}}, 96, true}, // 2001::/32, Teredo, RFC 4380 section 4
	{span{uint128{0x2002 << 48, 0}, uint128{0x2002ffff_ffffffff, ^uint64(0)}}, 16, false},    // 2002::/16, 6to4, RFC 3056 section 2
}

// embeddingSpans returns the address ranges of embeddings, in order.
func embeddingSpans() []span {
	spans := make([]span, len(embeddings))
	for i, e := range embeddings {
		spans[i] = e.span
	}
	return spans
}

// extractIPv4 returns the IPv4 address embedded in x, and the number of bits before it.
func extractIPv4(x uint128) (a uint32, shift int, ok bool) {
	for i := range embeddings {
		e := &embeddings[i]
		if x.less(e.first) || !x.lessOrEqual(e.last) {
			continue
		}
		if e.shift == 16 {
			return uint32(x.hi >> 16), 16, true
		}

		a = uint32(x.lo)
		if e.flipped {
			a = ^a
		}
		return a, e.shift, true
	}

	return 0, 0, false
}

// Normalize returns the IPv4 address embedded in an IPv6 address, if bits covers all 32 bits of it. bits is the SOURCE
// PREFIX-LENGTH of an EDNS Client Subnet option, or 128 for a whole address. The embeddings are IPv4-mapped
// (::ffff:0:0/96), NAT64 (64:ff9b::/96), Teredo (2001::/32, with the inverted client address in the last 32 bits) and
// 6to4 (2002::/16). length is then 32, and shift converts an IPv4 prefix length to the IPv6 one: 16 for 6to4, otherwise
// 96. Any other address is returned unchanged, with its bits and a shift of 0.
//
// [Classes.Lookup] and [Table.Lookup] normalize addresses themselves. Normalize is for other uses of the client
// address, such as the test for private networks and the sticky hash.
func Normalize(a netip.Addr, bits int) (addr netip.Addr, length, shift int) {
	if !a.Is6() {
		return a, bits, 0
	}
	x, shift, ok := extractIPv4(toUint128(a))
	if !ok || bits < shift+32 {
		return a, bits, 0
	}
	return addr4(x), 32, shift
}

// addr4 converts a number to an IPv4 address.
func addr4(x uint32) netip.Addr {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], x)
	return netip.AddrFrom4(b)
}

// toUint128 converts an IPv6 address to a number.
func toUint128(a netip.Addr) uint128 {
	b := a.As16()
	return uint128{binary.BigEndian.Uint64(b[:8]), binary.BigEndian.Uint64(b[8:])}
}

// toUint32 converts an IPv4 address to a number.
func toUint32(a netip.Addr) uint32 {
	b := a.As4()
	return binary.BigEndian.Uint32(b[:])
}

// fromUint32 converts a number to an IPv4 address.
func fromUint32(x uint32) netip.Addr {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], x)
	return netip.AddrFrom4(b)
}

// fromUint128 converts a number to an IPv6 address.
func fromUint128(x uint128) netip.Addr {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], x.hi)
	binary.BigEndian.PutUint64(b[8:], x.lo)
	return netip.AddrFrom16(b)
}
