package raftstore

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// plannedStop distinguishes the normal effects of stopping a node from faults. A stopping node transfers leadership and
// closes its connections to interrupt calls in flight. Raft cannot know that this is deliberate, and logs each as an
// error.
type plannedStop struct {
	run atomic.Pointer[context.Context] // of Store.Run; canceled when the node is stopping
}

// isExpected reports whether a log message of Raft is a normal effect of a stop in progress.
func (p *plannedStop) isExpected(msg string, args []any) bool {
	if run := p.run.Load(); run == nil || (*run).Err() == nil {
		return false
	}

	switch msg {
	case "peer has newer term, stopping replication": // the handover worked
		return true
	case "failed to accept connection", "failed to decode incoming command", "failed to flush response",
		"failed to heartbeat to", "failed to appendEntries to", "failed to make requestVote RPC",
		"failed to pipeline appendEntries", "failed to start pipeline replication to":
		return slices.ContainsFunc(args, func(arg any) bool {
			err, ok := arg.(error)
			return ok && isDisconnect(err)
		})
	}

	return false
}

// isDisconnect reports whether a call failed only because one end has closed.
func isDisconnect(err error) bool {
	return isDeadConn(err) || errors.Is(err, peer.ErrCut) || errors.Is(err, syscall.ECONNREFUSED) ||
		errors.Is(err, context.Canceled) || errors.Is(err, raft.ErrTransportShutdown) || errors.Is(err, raft.ErrPipelineShutdown)
}
