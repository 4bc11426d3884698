package geo

import (
	"cmp"
	"encoding/binary"
	"math/bits"
)

// uint128 is an IPv6 address as a number.
type uint128 struct{ hi, lo uint64 }

var maxUint128 = uint128{^uint64(0), ^uint64(0)}

func (w uint128) less(x uint128) bool { return w.hi < x.hi || (w.hi == x.hi && w.lo < x.lo) }

func (w uint128) lessOrEqual(x uint128) bool { return w.hi < x.hi || (w.hi == x.hi && w.lo <= x.lo) }

func (w uint128) compare(x uint128) int {
	return cmp.Or(cmp.Compare(w.hi, x.hi), cmp.Compare(w.lo, x.lo))
}

func (w uint128) plus(x uint128) uint128 {
	lo, carry := bits.Add64(w.lo, x.lo, 0)
	return uint128{w.hi + x.hi + carry, lo}
}

func (w uint128) minus(x uint128) uint128 {
	lo, borrow := bits.Sub64(w.lo, x.lo, 0)
	return uint128{w.hi - x.hi - borrow, lo}
}

// next returns w+1.
func (w uint128) next() uint128 { return w.plus(uint128{0, 1}) }

// previous returns w-1.
func (w uint128) previous() uint128 { return w.minus(uint128{0, 1}) }

// commonPrefixLen returns the length of the longest prefix that two addresses share.
func (w uint128) commonPrefixLen(x uint128) int {
	if d := w.hi ^ x.hi; d != 0 {
		return bits.LeadingZeros64(d)
	}
	return 64 + bits.LeadingZeros64(w.lo^x.lo)
}

func (w uint128) trailingZeros() int {
	if w.lo != 0 {
		return bits.TrailingZeros64(w.lo)
	}
	return 64 + bits.TrailingZeros64(w.hi)
}

func (w uint128) shiftRight(n int) uint128 {
	if n >= 64 {
		return uint128{0, w.hi >> (n - 64)}
	}
	return uint128{w.hi >> n, w.lo>>n | w.hi<<(64-n)}
}

func (w uint128) shiftLeft(n int) uint128 {
	if n >= 64 {
		return uint128{w.lo << (n - 64), 0}
	}
	return uint128{w.hi<<n | w.lo>>(64-n), w.lo << n}
}

// appendDelta appends a compact encoding of w: a byte with the number of trailing zero bits, which prefixes have many
// of, and then the remaining bits as varints. The top bit of the first byte is set if they have a high half, which then
// comes first.
func appendDelta(b []byte, w uint128) []byte {
	zeros := 0
	if w != (uint128{}) {
		zeros = w.trailingZeros()
	}

	w = w.shiftRight(zeros)
	b = append(b, byte(zeros))
	if w.hi != 0 {
		b[len(b)-1] |= 0x80
		b = binary.AppendUvarint(b, w.hi)
	}
	return binary.AppendUvarint(b, w.lo)
}

// delta decodes a number written by appendDelta.
func (d *decoder) delta() uint128 {
	zeros := d.take(1)
	if d.bad {
		return uint128{}
	}

	var w uint128
	if zeros[0]&0x80 != 0 {
		w.hi = d.uvarint()
	}

	w.lo = d.uvarint()
	return w.shiftLeft(int(zeros[0] & 0x7f))
}
