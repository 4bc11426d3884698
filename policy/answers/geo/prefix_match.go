package geo

import (
	"cmp"
	"net/netip"
	"slices"
)

// normalizePrefix returns p in the form that clients are looked up in: an IPv6 prefix that embeds IPv4 addresses
// becomes an IPv4 prefix. ok is false if no client can match p. That is the case for one subnet of a 6to4 site, whose
// clients are all located by the site's IPv4 address, and for a prefix that ends before the IPv4 address begins, such
// as a range of Teredo servers.
func normalizePrefix(p netip.Prefix) (plain netip.Prefix, ok bool) {
	if !p.IsValid() {
		return p, false
	}

	p = p.Masked()
	if p.Addr().Is4() {
		return p, true
	}

	first := toUint128(p.Addr())
	x, shift, begins := extractIPv4(first)
	if _, _, ends := extractIPv4(lastOf(first, p.Bits())); !begins || !ends {
		return p, true
	}
	if p.Bits() < shift || p.Bits() > shift+32 {
		return p, false
	}
	return netip.PrefixFrom(addr4(x), p.Bits()-shift).Masked(), true // Teredo also inverts the zeros after the prefix
}

// CanMatchClient reports whether any client address can match p once it has been normalized (see [Normalize]).
func CanMatchClient(p netip.Prefix) bool {
	_, ok := normalizePrefix(p)
	return ok
}

// labelledSpan is the address range of a prefix, with a label. IPv4 ranges use only the low 64 bits.
type labelledSpan struct {
	span
	label uint32
}

// longestMatchRuns labels every address with the index + 1 of the longest prefix that contains it, or 0 if none does.
// The first of equal prefixes wins. The returned runs have no search index yet.
func longestMatchRuns(prefixes []netip.Prefix) (v4 runs4[uint32], v6 runs6[uint32]) {
	var list4, list6 []labelledSpan
	for i, p := range prefixes {
		p, ok := normalizePrefix(p)
		switch {
		case !ok:
		case p.Addr().Is4():
			first := uint64(toUint32(p.Addr()))
			list4 = append(list4, labelledSpan{span{uint128{0, first}, uint128{0, first + 1<<(32-p.Bits()) - 1}}, uint32(i + 1)})
		default:
			first := toUint128(p.Addr())
			list6 = append(list6, labelledSpan{span{first, lastOf(first, p.Bits())}, uint32(i + 1)})
		}
	}

	for _, s := range flattenSpans(list4) {
		if s.first.lo < 1<<32 {
			v4.append(uint32(s.first.lo), s.label)
		}
	}

	for _, s := range flattenSpans(list6) {
		v6.append(s.first, s.label)
	}
	return v4, v6
}

// flattenSpans turns nested spans into a sorted list of disjoint ones, with inner spans taking precedence. Each result
// extends from its first address to the start of the next.
func flattenSpans(list []labelledSpan) []labelledSpan {
	slices.SortStableFunc(list, func(a, b labelledSpan) int { // outer spans first
		return cmp.Or(a.first.compare(b.first), b.last.compare(a.last))
	})
	list = slices.CompactFunc(list, func(a, b labelledSpan) bool { return a.span == b.span })
	out := []labelledSpan{{}}
	begin := func(first uint128, label uint32) {
		if out[len(out)-1].first == first {
			out = out[:len(out)-1] // the previous span is completely covered
		}
		out = append(out, labelledSpan{first: first, label: label})
	}

	var open []labelledSpan
	end := func() { // closes the innermost open span
		last := open[len(open)-1].last
		open = open[:len(open)-1]
		switch {
		case last == maxUint128:
		case len(open) > 0:
			begin(last.next(), open[len(open)-1].label)
		default:
			begin(last.next(), 0)
		}
	}

	for _, s := range list {
		for len(open) > 0 && open[len(open)-1].last.less(s.first) {
			end()
		}
		begin(s.first, s.label)
		open = append(open, s)
	}

	for len(open) > 0 {
		end()
	}
	return out
}
