package dnsserver

import (
	"fmt"
	"net/netip"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// reusePortBalances is true because Linux distributes packets among the sockets that share an address with
// SO_REUSEPORT.
const reusePortBalances = true

// setUDPOptions sets the options of a UDP socket that is about to be bound to addr, or was inherited.
func setUDPOptions(raw interface{ Control(func(fd uintptr)) error }, addr netip.Addr, buffer int) error {
	var failed error
	err := raw.Control(func(fd uintptr) {
		set := func(what string, level, option, value int) {
			if err := unix.SetsockoptInt(int(fd), level, option, value); err != nil && failed == nil {
				failed = fmt.Errorf("cannot set the socket option %s: %w", what, err)
			}
		}

		set("SO_REUSEPORT", unix.SOL_SOCKET, unix.SO_REUSEPORT, 1)
		if unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, buffer) != nil { // needs CAP_NET_ADMIN
			set("SO_RCVBUF", unix.SOL_SOCKET, unix.SO_RCVBUF, buffer)
		}

		if addr.Is4() {
			// Disable path MTU discovery, and ignore path MTUs, which can be spoofed (RFC 9715).
			set("IP_MTU_DISCOVER", unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_OMIT)
			if addr.IsUnspecified() {
				set("IP_PKTINFO", unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
			}
			return
		}

		set("IPV6_MTU_DISCOVER", unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER, unix.IPV6_PMTUDISC_OMIT)
		set("IPV6_DONTFRAG", unix.IPPROTO_IPV6, unix.IPV6_DONTFRAG, 1)
		if addr.IsUnspecified() {
			set("IPV6_RECVPKTINFO", unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
		}
	})
	if err != nil {
		return err
	}

	return failed
}

// dupSocket returns a duplicate of a socket's descriptor. The File methods of package net would put the socket in
// blocking mode for every process that shares it.
func dupSocket(c syscall.Conn) (fd int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}

	var failed error
	if err := raw.Control(func(own uintptr) { fd, failed = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return 0, err
	}
	if failed != nil {
		return 0, fmt.Errorf("duplicating a socket: %w", failed)
	}
	return fd, nil
}

// socketFile returns a duplicate of a socket as a file.
func socketFile(c syscall.Conn) (*os.File, error) {
	fd, err := dupSocket(c)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), "dns"), nil
}
