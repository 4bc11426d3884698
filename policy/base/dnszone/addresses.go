package dnszone

import (
	"bytes"
	"net/netip"
	"slices"
)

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

// Has reports whether the set, which must be sorted, has a record with the given RDATA.
func (set *RRset) Has(data []byte) bool {
	_, found := slices.BinarySearchFunc(set.Data, data, bytes.Compare)
	return found
}

// Hosts yields the servers that the records lead to, as text: the addresses of A and AAAA records, the address hints of
// SVCB and HTTPS records, and the target of a CNAME.
func (set *RRset) Hosts(yield func(string) bool) {
	addresses := func(data []byte, size int) bool {
		for ; len(data) >= size; data = data[size:] {
			address, _ := netip.AddrFromSlice(data[:size])
			if !yield(address.String()) {
				return false
			}
		}
		return true
	}

	for _, data := range set.Data {
		more := true
		switch set.Type {
		case TypeA:
			more = addresses(data, 4)
		case TypeAAAA:
			more = addresses(data, 16)
		case TypeCNAME:
			more = yield(NameFromRData(data).String())
		case TypeSVCB, TypeHTTPS:
			_, _, params := ReadSVCB(data)
			ipv4, _ := SVCBParam(params, ParamIPv4Hint)
			ipv6, _ := SVCBParam(params, ParamIPv6Hint)
			more = addresses(ipv4, 4) && addresses(ipv6, 16)
		}

		if !more {
			return
		}
	}
}
