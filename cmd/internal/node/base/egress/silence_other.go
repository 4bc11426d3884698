//go:build !linux

package egress

import "syscall"

// limitRetransmission leaves the system's own limit in place.
func limitRetransmission(syscall.RawConn) {}
