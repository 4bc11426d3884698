package raftstore

import (
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// fsmSnapshot implements raft.FSMSnapshot. States are immutable, so it only needs a pointer to one.
type fsmSnapshot struct {
	state         *policy.State
	appliedBytes  *atomic.Int64 // the fsm's counter; the state includes includedBytes of it
	includedBytes int64
}

// Snapshot captures the state. It fails if applying has stopped, because the log must keep the entry for a later
// version (I-12). It also fails while the state is ahead of Raft, which would reapply entries to the snapshot.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.stopped.Load(); err != nil {
		return nil, err
	}
	if f.delivered < f.state.Index {
		return nil, fmt.Errorf("cannot take a raft snapshot yet: Raft is still replaying its log, and has reached only entry %[2]d of %[1]d", f.state.Index, f.delivered)
	}
	return fsmSnapshot{f.state, &f.appliedBytes, f.appliedBytes.Load()}, nil
}

// Persist writes the state to sink. It may run concurrently with Apply.
func (s fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	err := change.WriteState(sink, s.state)
	if err == nil {
		s.appliedBytes.Add(-s.includedBytes)
	}
	return err
}

// Release does nothing.
func (s fsmSnapshot) Release() {}
