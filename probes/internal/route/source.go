package route

import (
	"net"
	"net/netip"
)

// Source returns the address from which the machine sends to addr, or the zero address if it has no route. It sends no
// packets.
func Source(addr netip.Addr) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(addr.Unmap(), 9)))
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()

	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}
