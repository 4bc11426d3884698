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
const sharesPort = false

func prepareUDP(any, netip.Addr, int) error { return nil }

func fileOf(syscall.Conn) (*os.File, error) { return nil, errors.ErrUnsupported }
