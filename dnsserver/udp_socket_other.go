//go:build !linux

package dnsserver

import (
	"net"
	"os"
	"syscall"
	"time"
)

// UDPSocket is a UDP socket. On this platform it uses Go's network poller.
type UDPSocket struct{ *net.UDPConn }

// detachUDP wraps c. On this platform the socket stays in Go's network poller.
func detachUDP(c *net.UDPConn) (*UDPSocket, error) { return &UDPSocket{c}, nil }

// Control calls f with the socket's descriptor.
func (s *UDPSocket) Control(f func(fd uintptr)) error {
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(f)
}

// file always fails, because only Linux passes sockets to another process.
func (s *UDPSocket) file() (*os.File, error) { return nil, syscall.ENOTSUP }

// stopReading makes the socket's workers stop reading.
func (s *UDPSocket) stopReading() { s.SetReadDeadline(time.Unix(1, 0)) }

// discard does nothing on this platform, so queries that queued up during a stall are answered.
func (s *UDPSocket) discard(int) uint64 { return 0 }
