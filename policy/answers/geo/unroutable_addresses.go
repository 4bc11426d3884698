package geo

import (
	"net/netip"
	"slices"
)

// notGlobal lists the prefixes that are not globally routable according to RFC 6890 and its IANA registries, and the
// multicast ranges.
var notGlobal = func() (list []netip.Prefix) {
	for _, text := range []string{
		"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
		"192.0.0.0/24", "192.0.2.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24",
		"224.0.0.0/4", "240.0.0.0/4",
		"::/127", "64:ff9b:1::/48", "100::/64", "2001:2::/48", "2001:10::/28", "2001:db8::/32", "3fff::/20",
		"5f00::/16", "fc00::/7", "fe80::/10", "ff00::/8",
	} {
		list = append(list, netip.MustParsePrefix(text))
	}
	return list
}()

// routable records, for each first byte of an IPv4 address, whether that whole /8 is globally routable.
var routable = func() (is [256]bool) {
	for octet := range is {
		all := netip.PrefixFrom(netip.AddrFrom4([4]byte{byte(octet)}), 8)
		is[octet] = !slices.ContainsFunc(notGlobal, all.Overlaps)
	}
	return is
}()

// Unroutable reports whether the subnet a/bits lies entirely within a network that is not globally routable. An IPv6
// address that embeds an IPv4 address is judged by the latter. Unroutable does not allocate.
func Unroutable(a netip.Addr, bits int) bool {
	a, bits, _ = Normalize(a, bits)
	if a.Is4() && routable[a.As4()[0]] {
		return false
	}

	for i := range notGlobal {
		if p := &notGlobal[i]; p.Bits() <= bits && p.Contains(a) {
			return true
		}
	}
	return false
}
