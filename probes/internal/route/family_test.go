package route

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

// line formats a route as Linux does.
func line(prefix string, flags int) string {
	p := netip.MustParsePrefix(prefix)
	if p.Addr().Is4() {
		return fmt.Sprintf("eth0\t%08X\t00000000\t%04X\t0\t0\t0\t00000000\t0\t0\t0\n", binary.NativeEndian.Uint32(p.Addr().AsSlice()), flags)
	}
	return fmt.Sprintf("%x %02x %032x 00 %032x 00000100 00000001 00000000 %08x eth0\n", p.Addr().AsSlice(), p.Bits(), 0, 0, flags)
}

func TestLacksFamily(t *testing.T) {
	const link, router, rejected = 0x1, 0x3, 0x200200
	always := line("::1/128", link) + line("fe80::/64", link) + line("ff00::/8", link) + line("::/0", rejected)
	ipv4, ipv6 := line("0.0.0.0/0", router), line("::/0", router)

	for name, c := range map[string]struct {
		routes, to string
		want       bool
	}{
		"only IPv4":                     {ipv4, "2001:db8::1", true},
		"only IPv6":                     {ipv6, "192.0.2.1", true},
		"only IPv6, with Docker":        {ipv6 + line("172.17.0.0/16", link), "192.0.2.1", true},
		"IPv6 without its router":       {ipv4 + line("2001:db8:1::/64", link), "2001:db8::1", true},
		"IPv6 only in a VPN":            {ipv4 + line("fd00:1::/48", router), "2001:db8::1", true},
		"one network of the VPN":        {ipv4 + line("fd00:1::/48", router), "fd00:2::1", false},
		"one IPv6 network is missing":   {ipv4 + line("2001:db8:1::/48", router), "2001:db8::1", false},
		"one IPv4 network is missing":   {ipv6 + line("198.51.100.0/24", router), "192.0.2.1", false},
		"one network is unreachable":    {ipv4 + ipv6 + line("2001:db8::/48", rejected), "2001:db8::1", false},
		"a network without any routers": {line("198.51.100.0/24", link), "192.0.2.1", false},
	} {
		routes := table{}
		routes.read(strings.NewReader(always + c.routes))
		if got := routes.lacksFamily(netip.MustParseAddr(c.to)); got != c.want {
			t.Errorf("%s: lacksFamily(%s) = %v, want %v", name, c.to, got, c.want)
		}
	}
}
