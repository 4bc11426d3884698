//go:build !linux

package timeout

import (
	"net"
	"time"
)

// kernelRTT returns 0, because only Linux reports a connection's lowest round-trip time. The handshake's is used instead.
func kernelRTT(net.Conn) time.Duration { return 0 }
