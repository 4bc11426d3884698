package dnsserver

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// UDPSocket is a UDP socket that is not registered with Go's network poller, which every sent packet would otherwise
// wake. A worker blocks briefly in the receive call itself, and then falls back to its own poll.
type UDPSocket struct {
	fd      int
	local   net.Addr
	stopped atomic.Bool
	closed  atomic.Bool
	wakeFD  int // an eventfd that wakes the worker when reading stops
}

// rawReceiveTimeout is how long a worker blocks in a receive call without notifying Go's scheduler; the kernel rounds
// it up to a tick. Notifying the scheduler of very short waits would keep its monitor thread busy. If the garbage
// collector needs to stop the worker, it interrupts the call.
const rawReceiveTimeout = time.Millisecond

// detachUDP moves a socket out of Go's network poller. It always closes c.
func detachUDP(c *net.UDPConn) (*UDPSocket, error) {
	defer c.Close()

	fd, err := dupSocket(c)
	if err != nil {
		return nil, err
	}

	// Blocking mode is safe for other processes that share the socket, including earlier versions: they pass
	// MSG_DONTWAIT in each call.
	limit := unix.NsecToTimeval(int64(rawReceiveTimeout))
	err = errors.Join(unix.SetNonblock(fd, false), unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &limit))
	if err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("cannot set the receive timeout of a UDP socket (socket option SO_RCVTIMEO): %w", err)
	}

	wakeFD, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("eventfd: %w", err)
	}
	return &UDPSocket{fd: fd, local: c.LocalAddr(), wakeFD: wakeFD}, nil
}

// LocalAddr returns the *net.UDPAddr that the socket is bound to.
func (s *UDPSocket) LocalAddr() net.Addr { return s.local }

// Control calls f with the socket's descriptor.
func (s *UDPSocket) Control(f func(fd uintptr)) error {
	f(uintptr(s.fd))
	return nil
}

// file returns a duplicate of the socket as a file.
func (s *UDPSocket) file() (*os.File, error) {
	fd, err := unix.FcntlInt(uintptr(s.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("duplicating a socket: %w", err)
	}
	return os.NewFile(uintptr(fd), "dns"), nil
}

// stopReading wakes the socket's worker and makes it stop reading.
func (s *UDPSocket) stopReading() {
	s.stopped.Store(true)
	var one [8]byte
	binary.NativeEndian.PutUint64(one[:], 1)
	_, _ = unix.Write(s.wakeFD, one[:]) // fails only if a wakeup is already pending
}

// Close closes the socket. Its worker must have ended.
func (s *UDPSocket) Close() {
	if !s.closed.Swap(true) {
		s.stopped.Store(true)
		unix.Close(s.fd)
		unix.Close(s.wakeFD)
	}
}

// poller blocks a worker in poll(2) until its socket is ready.
type poller struct {
	socket *UDPSocket
	polled [2]unix.PollFd
}

// waitReadable blocks until the socket may have packets. It returns false once reading has stopped.
func (w *poller) waitReadable() bool {
	runtime.Gosched() // else Go's monitor takes a long-running goroutine's processor at once, and polls more often
	for !w.socket.stopped.Load() {
		w.polled[0] = unix.PollFd{Fd: int32(w.socket.fd), Events: unix.POLLIN}
		w.polled[1] = unix.PollFd{Fd: int32(w.socket.wakeFD), Events: unix.POLLIN}
		if w.poll(2) {
			return !w.socket.stopped.Load()
		}
	}
	return false
}

// waitWritable blocks until the socket accepts more packets.
func (w *poller) waitWritable() {
	w.polled[0] = unix.PollFd{Fd: int32(w.socket.fd), Events: unix.POLLOUT}
	for !w.poll(1) {
	}
}

// poll waits on the first n descriptors, and reports whether the call succeeded.
func (w *poller) poll(n int) bool {
	_, err := unix.Poll(w.polled[:n], -1)
	if err != nil && err != unix.EINTR {
		time.Sleep(receiveBackoff) // the kernel is out of memory
	}
	return err == nil
}

// discard drops up to limit queued packets, and returns how many it dropped.
func (s *UDPSocket) discard(limit int) (n uint64) {
	var buf [1]byte
	for range limit {
		if _, _, err := unix.Recvfrom(s.fd, buf[:], unix.MSG_DONTWAIT); err == unix.EINTR {
			continue
		} else if err != nil {
			break
		}
		n++
	}
	return n
}
