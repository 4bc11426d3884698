package raftstore

import (
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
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

// Raft is reopened after each failed write, and the leader sends the same entry again.
func TestFailedDiskHasNoIntake(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader, faulty := c.leader(), c.followers()[0]
	c.awaitConvergence()

	var attempts atomic.Int64
	var seen sync.Map // the intake at each later attempt, when Raft is open
	faulty.faults.set(func(op string) error {
		if op != "StoreLogs" {
			return nil
		}
		if attempts.Add(1) > 1 {
			seen.Store(faulty.store.Intake(), true)
		}
		return syscall.ENOSPC
	})

	leader.write("missed")
	eventually(t, "several attempts to store the entry", func() bool { return attempts.Load() > 3 })

	want := Intake{Committed: faulty.store.State().Index, DiskFailed: true}
	for got := range seen.Range {
		if got != want {
			t.Errorf("Intake() = %+v, want %+v", got, want)
		}
	}
	if fault := faulty.store.Status().DiskFault; !strings.Contains(fault, syscall.ENOSPC.Error()) {
		t.Errorf("DiskFault = %q, want the disk's error", fault)
	}

	faulty.faults.set(nil)
	c.awaitConvergence()
	if got := faulty.store.Intake(); got.DiskFailed {
		t.Errorf("after the repair, Intake() = %+v", got)
	}
}
