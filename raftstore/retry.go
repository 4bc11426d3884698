package raftstore

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
)

// errNewConn marks the failure of a connection that never carried a response. That is not retried: a node whose Raft is
// stopped closes every connection, and the TLS handshakes would take CPU time from the election.
var errNewConn = errors.New("a new connection failed")

// dialedConn marks its errors with errNewConn until it has received a response.
type dialedConn struct {
	net.Conn
	answered atomic.Bool
}

func (c *dialedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.answered.Store(true)
	}
	return n, c.mark(err)
}

func (c *dialedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	return n, c.mark(err)
}

func (c *dialedConn) mark(err error) error {
	if err == nil || c.answered.Load() {
		return err
	}
	return fmt.Errorf("%w: %w", errNewConn, err)
}

// retryOnDeadConn calls rpc until it does not fail on a dead connection: at most once for each pooled connection, and
// once for a new one.
func retryOnDeadConn(rpc func() error) (err error) {
	for range poolSize + 1 {
		if err = rpc(); err == nil || !isDeadConn(err) {
			return err
		}
	}
	return err
}

// isDeadConn reports whether err means that a pooled connection was closed or reset, or that the kernel gave up on it,
// as it does when keepalives go unanswered during a partition. A deadline that has passed does not count.
func isDeadConn(err error) bool {
	// The response decoder keeps only the text of a read error.
	is := func(target error) bool {
		return errors.Is(err, target) || strings.Contains(err.Error(), target.Error())
	}

	dead := []error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, syscall.ECONNRESET, syscall.EPIPE, syscall.ETIMEDOUT}
	return slices.ContainsFunc(dead, is) && !is(errNewConn)
}
