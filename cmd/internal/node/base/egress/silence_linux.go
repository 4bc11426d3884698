package egress

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// limitRetransmission applies silenceLimit while sent data is unacknowledged, when the kernel sends no keepalives.
func limitRetransmission(conn syscall.RawConn) {
	_ = conn.Control(func(fd uintptr) { // without the option, the kernel gives up after about 15 minutes
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(silenceLimit.Milliseconds()))
	})
}
