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

func setUDPOptions(any, netip.Addr, int) error { return nil }

func socketFile(syscall.Conn) (*os.File, error) { return nil, errors.ErrUnsupported }
