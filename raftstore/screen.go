package raftstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A node that returns to a restored majority may have seen later terms. Its first reply would depose their leader, and
// its log could then win the election and undo all that they have committed since. So a node without a leader answers
// one of an earlier term only after it has tried to compare their logs.

var errScreened = errors.New("this node has seen a later term, and is comparing its log with the leader's")

// A screen holds the leaders of earlier terms that have called an instance.
type screen struct {
	waiting  chan leadership            // one that is due for a comparison
	admitted atomic.Pointer[leadership] // the last for which that is over
}

// admits reports whether Raft may answer a request. If it may not, the request has been answered with an error.
func (s *Store) admits(inst *instance, rpc raft.RPC) bool {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok {
		return true
	}

	if s.running.Load() == inst {
		if req.Term >= inst.raft.CurrentTerm() || inst.raft.State() == raft.Leader || time.Since(inst.raft.LastContact()) < s.cfg.HeartbeatTimeout {
			return true
		}

		caller := leadership{raft.ServerID(req.ID), inst.trans.DecodePeer(req.Addr), req.Term}
		if last := inst.screen.admitted.Load(); last != nil && *last == caller && inst.guard.poisoned() == nil {
			return true
		}

		select {
		case inst.screen.waiting <- caller:
		default: // it calls again
		}
	}

	rpc.Respond(&raft.AppendEntriesResponse{}, errScreened)
	return false
}

// screenedTransport passes Raft only the requests that admits accepts.
type screenedTransport struct {
	*transport
	admits   func(raft.RPC) bool
	admitted chan raft.RPC
}

// Consumer returns the requests that run admits.
func (t *screenedTransport) Consumer() <-chan raft.RPC { return t.admitted }

// SetHeartbeatHandler sets the function for the heartbeats that are admitted.
func (t *screenedTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if t.admits(rpc) {
			handle(rpc)
		}
	})
}

// run passes on requests until ctx is done.
func (t *screenedTransport) run(ctx context.Context) {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-t.transport.Consumer():
		case <-ctx.Done():
			return
		}

		if !t.admits(rpc) {
			continue
		}

		select {
		case t.admitted <- rpc:
		case <-ctx.Done():
			return
		}
	}
}
