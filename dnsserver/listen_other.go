//go:build !linux

package dnsserver

import (
	"errors"
	"net/netip"
	"os"
	"syscall"
)

// reusePortBalances is false because on other systems SO_REUSEPORT delivers all packets to one socket, or does not
// exist.
const reusePortBalances = false

// setUDPOptions does nothing on this platform.
func setUDPOptions(any, netip.Addr, int) error { return nil }

// socketFile always fails, because only Linux passes sockets to another process.
func socketFile(syscall.Conn) (*os.File, error) { return nil, errors.ErrUnsupported }
