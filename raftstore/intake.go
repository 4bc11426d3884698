package raftstore

import (
	"net"
	"sync/atomic"
)

// Intake describes what a node has received from its leaders. Two values differ if anything arrived between them: an
// entry, or a part of a large entry or raft snapshot. Heartbeats change nothing, and nor does what a failed
// disk cannot keep.
type Intake struct {
	Committed  uint64 // index of the last entry that the node has, and knows to be committed
	Busy       bool   // it takes no entries although its disk works: it restores a raft snapshot, or has a Status.Problem
	DiskFailed bool   // it has a Status.DiskFault

	last, applied, bulk uint64
}

// Intake returns what this node has received so far. It does not block on Raft or the disk.
func (s *Store) Intake() Intake {
	inst, st := s.running.Load(), s.Status()
	if st.DiskFault != "" { // each reopening of Raft changes the other figures, and the leader sends the same bytes again
		return Intake{Committed: s.holder.newest().Index, DiskFailed: true}
	}

	return Intake{
		Committed: max(st.Commit, st.Applied, s.State().Index),
		Busy:      inst == nil || st.Problem != "" || inst.fsm.restoring.Load(),
		last:      st.LastLog, applied: s.holder.newest().Index, bulk: s.bulkBytes.Load(),
	}
}

// countingLayer counts the streams that other nodes open, and the bytes of their large messages. On a slow link, one
// may take minutes.
type countingLayer struct {
	*streamLayer
	streams, bulk *atomic.Uint64
}

// Accept returns the next stream from another node.
func (l countingLayer) Accept() (net.Conn, error) {
	conn, err := l.streamLayer.Accept()
	if err != nil {
		return nil, err
	}

	l.streams.Add(1)
	return &countingConn{Conn: conn, bulk: l.bulk}, nil
}

// countingConn is a stream of countingLayer. Raft reads and writes it in one goroutine.
type countingConn struct {
	net.Conn
	bulk       *atomic.Uint64
	unanswered int // bytes since the last response
}

func (c *countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.unanswered += n
	if c.unanswered >= paceBytes {
		c.bulk.Add(uint64(n))
	}
	return n, err
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.unanswered = 0
	return c.Conn.Write(b)
}
