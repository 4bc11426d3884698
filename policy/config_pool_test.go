package policy

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestEndpointAddressFamilies(t *testing.T) {
	v4, v6 := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")
	for _, c := range []struct {
		e          Endpoint
		has4, has6 bool
	}{
		{Endpoint{Address: v4}, true, false}, {Endpoint{Address: v6}, false, true}, {Endpoint{Addresses: []netip.Addr{v6, v4}}, true, true},
		{Endpoint{Hostname: dnszone.MustName("x.y")}, true, true}, {Endpoint{}, false, false},
	} {
		if c.e.Has(IPv4) != c.has4 || c.e.Has(IPv6) != c.has6 {
			t.Errorf("%+v has IPv4: %t, IPv6: %t; want %t, %t", c.e, c.e.Has(IPv4), c.e.Has(IPv6), c.has4, c.has6)
		}
	}

	both := Endpoint{Address: v4, Addresses: []netip.Addr{v6}}
	if !slices.Equal(both.Addrs(), []netip.Addr{v4, v6}) || len(both.Addresses) != 1 {
		t.Error("Addrs")
	}
}
