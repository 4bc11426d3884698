package raftstore

import (
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// fsmSnapshot implements raft.FSMSnapshot. States are immutable, so it only needs a pointer to one.
type image struct {
	state   *policy.State
	written *atomic.Int64 // the fsm's counter; the state includes includedBytes of it
	before  int64
}

// Persist writes the state to sink. It may run concurrently with Apply.
func (i image) Persist(sink raft.SnapshotSink) error {
	err := change.WriteState(sink, i.state)
	if err == nil {
		i.written.Add(-i.before)
	}
	return err
}

// Release does nothing.
func (i image) Release() {}
