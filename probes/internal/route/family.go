// Package route tells a machine that lacks IPv4 or IPv6 altogether from one that lacks a route to some network.
package route

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// LacksFamily reports whether the machine cannot send to addr because it has no routes for that address family. It sends
// no packets.
func LacksFamily(addr netip.Addr) bool {
	addr = addr.Unmap()
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(addr, 9)))
	switch {
	case err == nil:
		// A router may announce itself without giving out addresses.
		defer conn.Close()
		return addr.Is6() && addr.IsGlobalUnicast() && conn.LocalAddr().(*net.UDPAddr).IP.IsLinkLocalUnicast()
	case errors.Is(err, syscall.EAFNOSUPPORT), errors.Is(err, syscall.EADDRNOTAVAIL):
		return true
	case errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.EACCES), errors.Is(err, syscall.EINVAL):
		return currentTable().lacksFamily(addr)
	}
	return false
}

// A table holds the kinds of route that a machine has.
type table map[kind]bool

// kind describes a route's destination.
type kind struct {
	ipv6    bool
	private bool
	remote  bool // beyond the machine's own links
}

// lacksFamily reports whether the table has no routes worth the name for the family of addr. Routes to private networks,
// as container bridges and VPNs add them, do not count for a public address.
func (t table) lacksFamily(addr netip.Addr) bool {
	has := func(ipv6, remote bool) bool {
		return t[kind{ipv6, false, remote}] || (addr.IsPrivate() && t[kind{ipv6, true, remote}])
	}

	switch {
	case has(addr.Is6(), true):
		return false
	case has(!addr.Is6(), true):
		return true
	}

	// The machine has no routers at all. Whether it is cut off is for the reference targets to say.
	return addr.Is6() && !has(true, false)
}

var cached struct {
	sync.Mutex
	table table
	at    time.Time
}

// currentTable returns Linux's routes as they were at most a second ago. Elsewhere the table is empty.
func currentTable() table {
	cached.Lock()
	defer cached.Unlock()

	if time.Since(cached.at) < time.Second {
		return cached.table
	}

	cached.table = table{}
	cached.at = time.Now()
	for _, path := range []string{"/proc/self/net/route", "/proc/self/net/ipv6_route"} {
		if f, err := os.Open(path); err == nil {
			cached.table.read(io.LimitReader(f, 1<<20)) // a BGP router has a million routes
			f.Close()
		}
	}
	return cached.table
}

// read adds the routes of /proc/net/route or /proc/net/ipv6_route.
func (t table) read(r io.Reader) {
	const gateway, reject = 0x2, 0x200 // RTF_GATEWAY and RTF_REJECT

	for lines := bufio.NewScanner(r); lines.Scan(); {
		to, flags := parseRoute(strings.Fields(lines.Text()))
		if flags&reject == 0 && (to.IsGlobalUnicast() || to.IsUnspecified()) {
			t[kind{ipv6: to.Is6(), private: to.IsPrivate(), remote: flags&gateway != 0 || to.IsUnspecified()}] = true
		}
	}
}

// parseRoute returns a route's destination and flags. The destination is invalid for a heading or a black hole.
func parseRoute(fields []string) (to netip.Addr, flags uint64) {
	var address []byte
	switch {
	case len(fields) == 11 && fields[0] != "*":
		if n, err := strconv.ParseUint(fields[1], 16, 32); err == nil {
			address = binary.NativeEndian.AppendUint32(nil, uint32(n))
		}
		flags, _ = strconv.ParseUint(fields[3], 16, 32)
	case len(fields) == 10:
		address, _ = hex.DecodeString(fields[0])
		flags, _ = strconv.ParseUint(fields[8], 16, 32)
	}

	to, _ = netip.AddrFromSlice(address)
	return to, flags
}
