package raftstore

import (
	"net"
	"sync/atomic"
	"testing"
)

// endlessConn completes every read and write at once.
type endlessConn struct{ net.Conn }

func (endlessConn) Read(b []byte) (int, error)  { return len(b), nil }
func (endlessConn) Write(b []byte) (int, error) { return len(b), nil }

func TestOnlyLargeMessagesAreIntake(t *testing.T) {
	conn := &countingConn{Conn: endlessConn{}, bulk: new(atomic.Uint64)}
	part := make([]byte, 200)
	for range 1000 {
		_, _ = conn.Read(part)
		_, _ = conn.Write(part)
	}
	if n := conn.bulk.Load(); n != 0 {
		t.Errorf("heartbeats count as %d bytes, want 0", n)
	}

	for range 1000 {
		_, _ = conn.Read(part)
	}
	if conn.bulk.Load() == 0 {
		t.Error("a message that is still arriving does not count")
	}
}
