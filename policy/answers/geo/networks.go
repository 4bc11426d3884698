package geo

import (
	"cmp"
	"net/netip"
	"slices"
)

// PrivateNetworks is the set of non-routable networks that the configuration names. Clients in them are identified by their
// subnet, even though the same addresses are in use elsewhere.
type PrivateNetworks struct {
	widest []netip.Prefix // disjoint, sorted by address
}

// NewPrivateNetworks returns the set of those prefixes that overlap a network that is not globally routable.
func NewPrivateNetworks(named ...[]netip.Prefix) PrivateNetworks {
	var list []netip.Prefix
	for _, p := range slices.Concat(named...) {
		if p.IsValid() && slices.ContainsFunc(notGlobal, p.Overlaps) {
			list = append(list, p.Masked())
		}
	}

	slices.SortFunc(list, func(a, b netip.Prefix) int {
		return cmp.Or(a.Addr().Compare(b.Addr()), cmp.Compare(a.Bits(), b.Bits()))
	})

	var widest []netip.Prefix
	for _, p := range list {
		if n := len(widest); n == 0 || !widest[n-1].Overlaps(p) {
			widest = append(widest, p)
		}
	}
	return PrivateNetworks{widest}
}

// Find returns the length of the widest network in the set that contains the subnet a/bits. It does not allocate.
func (p *PrivateNetworks) Find(a netip.Addr, bits int) (length int, ok bool) {
	a, bits, shift := Normalize(a, bits)
	after, same := slices.BinarySearchFunc(p.widest, a, func(p netip.Prefix, a netip.Addr) int { return p.Addr().Compare(a) })
	if same {
		after++
	}
	if after == 0 {
		return 0, false
	}

	in := p.widest[after-1]
	return in.Bits() + shift, in.Bits() <= bits && in.Contains(a)
}

// Without returns the non-routable networks that p has and other lacks, wholly or in part.
func (p *PrivateNetworks) Without(other *PrivateNetworks) (list []netip.Prefix) {
	for _, named := range p.widest {
		for _, common := range notGlobal {
			if !common.Overlaps(named) {
				continue
			}
			if named.Bits() > common.Bits() {
				common = named
			}

			if _, ok := other.Find(common.Addr(), common.Bits()); !ok {
				list = append(list, common)
			}
		}
	}
	return list
}

// OverridePrefixes returns the prefixes of the table's overrides. t may be nil.
func (t *Table) OverridePrefixes() (list []netip.Prefix) {
	if t == nil {
		return nil
	}
	for _, o := range t.overrides {
		if o.Prefix.IsValid() {
			list = append(list, o.Prefix)
		}
	}
	return list
}
