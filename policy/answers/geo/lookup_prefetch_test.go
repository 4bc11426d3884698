package geo

import (
	"net/netip"
	"testing"
)

// Prefetch stays within its tables, even in the last cell, and skips IPv6 addresses.
func TestPrefetch(t *testing.T) {
	classes := &Classes{v4: newClassTable4(&runs4[uint16]{starts: []uint32{0, 5, 1<<32 - 1}, values: []uint16{1, 2, 3}})}
	var p Prefetch
	for _, text := range []string{"0.0.0.0", "0.0.0.5", "192.0.2.1", "255.255.255.255", "2001:db8::1"} {
		address := netip.MustParseAddr(text)
		p.Start(classes, address)
		p.Cell()
		p.Runs()
		if (p.table != nil) != address.Is4() {
			t.Errorf("%s: prefetched is %t", address, p.table != nil)
		}
	}
}
