package raftstore

import (
	"bufio"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// fsm is Raft's state machine: it applies log entries to a state. Each Raft instance has its own, which publishes to
// the longer-lived stateHolder.
type fsm struct {
	holder       *stateHolder
	state        *policy.State                // used only on Raft's goroutine
	delivered    uint64                       // index of the last entry that Raft delivered
	last         atomic.Pointer[appliedEntry] // the last change in state; never nil
	stopped      atomic.Pointer[apierr.Error]
	applying     atomic.Pointer[time.Time] // when the entry that is being applied began, or nil
	restoring    atomic.Bool               // a raft snapshot is being read
	appliedBytes atomic.Int64              // weight of the entries applied since the last raft snapshot

	validated *change.ValidationCache
}

// newFSM returns a Raft state machine that starts from h's state if that has applied no entries, else from an empty
// one.
func newFSM(h *stateHolder) *fsm {
	f := &fsm{holder: h, state: h.state.Load()}
	if f.state.Index > 0 {
		f.state = policy.NewState()
	}

	f.last.Store(new(appliedEntry))
	return f
}

// Apply applies one entry and returns its policy.Outcome. If this version cannot apply it, Apply returns an error for
// it and for all later entries, whose meaning may depend on it.
func (f *fsm) Apply(l *raft.Log) any {
	if err := f.stopped.Load(); err != nil {
		return err
	}

	f.delivered = l.Index
	if l.Index <= f.state.Index {
		return policy.Outcome{Index: l.Index} // applied before Raft was opened; no caller waits for it
	}

	c, err := f.applyTimed(l)
	if err != nil {
		return f.stop(l.Index, err)
	}

	prev := f.state
	f.state = c.State
	f.last.Store(&appliedEntry{l.Index, checksum(l)})
	f.appliedBytes.Add(c.weight())
	f.holder.advance(prev, c)
	return c.Outcome
}

// Restore replaces the state with a raft snapshot's, unless that is no newer.
func (f *fsm) Restore(r io.ReadCloser) (err error) {
	f.restoring.Store(true)
	defer f.restoring.Store(false)

	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("reading the raft snapshot panicked, which is a bug: %v", p)
		}
	}()

	in := bufio.NewReaderSize(r, 1<<16)
	if h, ok := change.PeekHeader(in); ok && f.state.Index > 0 && !f.state.Position().Before(policy.Position{Epoch: h.Epoch, Index: h.Index}) {
		f.delivered = h.Index
		return nil
	}

	s, err := change.ReadState(in)
	if err != nil {
		return err
	}

	f.state, f.delivered = s, s.Index
	f.last.Store(&appliedEntry{index: s.Index})
	f.stopped.Store(nil) // the state is now past the entry that could not be applied
	f.holder.restore(s)
	return nil
}
