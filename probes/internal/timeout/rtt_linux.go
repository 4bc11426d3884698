package timeout

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// kernelRTT returns the lowest round-trip time that the kernel has measured on conn, or 0 if it cannot be read. Before the
// first measurement, the kernel reports over an hour.
func kernelRTT(conn net.Conn) (rtt time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0
	}

	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0
	}

	_ = raw.Control(func(fd uintptr) { // fails once conn is closed
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			rtt = time.Duration(info.Min_rtt) * time.Microsecond
		}
	})
	return rtt
}
