package raftstore

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// fsmSnapshot implements raft.FSMSnapshot. States are immutable, so it only needs a pointer to one.
type fsmSnapshot struct {
	state         *policy.State
	appliedBytes  *atomic.Int64 // the fsm's counter; the state includes includedBytes of it
	includedBytes int64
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
