package dnszone

import "net/netip"

// AddressesOf returns the data of the A and AAAA records at exactly the given name.
func (z *Zone) AddressesOf(name Name) (list []netip.Addr) {
	o := z.Owner(name)
	if o == nil {
		return nil
	}

	for _, set := range o.RRsets {
		for _, data := range set.Data {
			if a, ok := netip.AddrFromSlice(data); ok && (set.Type == TypeA || set.Type == TypeAAAA) {
				list = append(list, a)
			}
		}
	}
	return list
}
