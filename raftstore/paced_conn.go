package raftstore

import (
	"net"
	"sync"
	"time"
)

// paceBytes is how much of a large message must be sent within each ioTimeout.
const paceBytes = 16 << 10

// pacedConn extends a connection's deadline for as long as a large message keeps moving. Raft allows ioTimeout for a
// whole AppendEntries, so a follower behind a slow link would never get the megabytes of an import.
type pacedConn struct {
	net.Conn

	mu       sync.Mutex
	deadline time.Time // for writes; zero if there is none
}

// SetDeadline sets the deadline for reads and writes.
func (c *pacedConn) SetDeadline(t time.Time) error {
	c.setDeadline(t)
	return c.Conn.SetDeadline(t)
}

// SetWriteDeadline sets the deadline for writes.
func (c *pacedConn) SetWriteDeadline(t time.Time) error {
	c.setDeadline(t)
	return c.Conn.SetWriteDeadline(t)
}

func (c *pacedConn) setDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
}

// Write writes b in pieces, and extends the deadline after each but the last.
func (c *pacedConn) Write(b []byte) (written int, err error) {
	for {
		n, err := c.Conn.Write(b[written:min(len(b), written+paceBytes)])
		written += n
		if err != nil || written == len(b) {
			return written, err
		}
		c.extend()
	}
}

// extend moves the deadline to at least ioTimeout from now. That includes reads, which wait for the response.
func (c *pacedConn) extend() {
	c.mu.Lock()
	defer c.mu.Unlock()

	if next := time.Now().Add(ioTimeout); !c.deadline.IsZero() && c.deadline.Before(next) {
		c.deadline = next
		_ = c.Conn.SetDeadline(next) // if the connection is closed, the next write fails
	}
}
