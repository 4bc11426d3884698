package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Raft guarantees that a leader has every entry that was committed in its term or before. Restoring a majority from disk
// snapshots breaks that, and the library does not notice. A node has diverged if the current leader's log ends before,
// or differs at, an entry that the node has applied. DESIGN.md explains what counts as proof.

// ErrDiverged means that this node has applied changes that the cluster does not have. Its log and state must be replaced.
var ErrDiverged = errors.New("this node has applied changes that the cluster does not have")

// errRewound means that Raft must be reopened, because it would skip the entries that replace some without any effect.
var errRewound = errors.New("the leader has replaced committed entries, none of which was a change")

const compareRetry = time.Second

// callLog asks a leader about its log.
var callLog = peer.Call[logQuery, logReport]{Name: "raft.log"}

// An appliedEntry identifies the last change that a state includes.
type appliedEntry struct {
	index uint64
	sum   []byte // its checksum, which covers its term and data; nil if this node's log does not have it for certain
}

// A leadership is one node's claim to lead in a term.
type leadership struct {
	id   raft.ServerID
	addr raft.ServerAddress
	term uint64
}

// logQuery is the request of callLog.
type logQuery struct {
	Term  uint64 `json:"term"`  // the caller's, which is no lower than any in which its entries were committed
	Index uint64 `json:"index"` // of the entry whose checksum it wants
}

// logReport is the reply to callLog.
type logReport struct {
	Last uint64 `json:"last"`          // index of the last entry
	Sum  []byte `json:"sum,omitempty"` // absent if the entry is compacted, unreadable or yet to come
}

// findApplied looks up the last change of a journal's state in the log that is being opened.
func findApplied(log raft.LogStore, snaps raft.SnapshotStore, s *policy.State) *appliedEntry {
	applied := &appliedEntry{index: s.Index}

	var l raft.Log
	list, err := snaps.List()
	if err != nil || catchPanic(func() error { return log.GetLog(s.Index, &l) }) != nil {
		return applied
	}

	// Installing a raft snapshot leaves older entries in the log, even if they were never committed.
	if len(list) > 0 && s.Index <= list[0].Index {
		if c, err := change.Decode(l.Data); err != nil || c.Clock != s.Clock {
			return applied
		}
	}

	applied.sum = checksum(&l)
	return applied
}

// checkCut returns an error if Raft must not delete the entries from an index onwards, because they were committed.
func (s *Store) checkCut(inst *instance, from uint64) error {
	if applied := inst.fsm.last.Load(); applied.sum != nil && from <= applied.index {
		return fmt.Errorf("%w: the leader's log differs from entry %d on, and this node has applied entry %d", ErrDiverged, from, applied.index)
	}
	if s.running.Load() == inst && from <= inst.raft.CommitIndex() {
		return errRewound
	}
	return nil
}

// currentLeadership returns the leader that this node follows, or the zero value.
func (i *instance) currentLeadership() leadership {
	addr, id := i.raft.LeaderWithID()
	if id == "" || i.raft.State() != raft.Follower {
		return leadership{}
	}
	return leadership{id, addr, i.raft.CurrentTerm()}
}

// watchDivergence compares this node with each new leader once, until ctx is done. It stops Raft if they have diverged.
// A leader that opens a stream counts as new: it may have been restored, and have won the same term again unnoticed.
func (s *Store) watchDivergence(ctx context.Context, inst *instance) {
	retry := time.NewTicker(compareRetry)
	defer retry.Stop()

	published, stop := s.holder.watch()
	defer stop()

	// The entry must be from before the leader's first. If two histories used the same term, Raft appends one to the other.
	applied := inst.fsm.last.Load()
	var agreed leadership
	var agreedStreams uint64

	for {
		changed := s.changed.wait()
		latest := inst.fsm.last.Load()
		leader, streams := inst.currentLeadership(), inst.streams.Load()
		known := leader == agreed && streams == agreedStreams

		var advanced <-chan struct{} // nil while a comparison is due, which must not be repeated for each entry
		if leader.id == "" || known || s.compareWith(ctx, inst, leader, applied) {
			applied, agreed, agreedStreams = latest, leader, streams
			advanced = published
		}

		select {
		case earlier := <-inst.screen.waiting:
			s.compareWith(ctx, inst, earlier, applied)
			inst.screen.admitted.Store(&earlier)
		case <-changed:
		case <-advanced:
		case <-retry.C:
		case <-ctx.Done():
			return
		}
	}
}

// compareWith asks a leader about its log, and reports whether that may contain all that this node has applied. It
// stops Raft if the log cannot, and also returns false if there is no answer.
func (s *Store) compareWith(ctx context.Context, inst *instance, leader leadership, applied *appliedEntry) bool {
	newest := s.holder.newest().Index // before the question, so that the leader must have it by then

	report, err := s.askLeader(ctx, inst, leader, applied.index)
	switch {
	case err != nil:
		s.log.Debug("could not compare this node's log with the leader's", "leader", leader.id, "error", err)
	case report.Last < newest:
		inst.guard.poison(fmt.Errorf("%w: the leader's log ends at entry %d, and this node has applied entry %d", ErrDiverged, report.Last, newest))
	case report.Sum != nil && applied.sum != nil && !bytes.Equal(report.Sum, applied.sum):
		inst.guard.poison(fmt.Errorf("%w: the leader's log differs at entry %d, which this node has applied", ErrDiverged, applied.index))
	default:
		return true
	}
	return false
}

// askLeader makes callLog.
func (s *Store) askLeader(ctx context.Context, inst *instance, leader leadership, index uint64) (logReport, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout)
	defer cancel()

	addr := s.currentAddr(Server{ID: string(leader.id), Addr: string(leader.addr)})
	return peer.Ask(ctx, s.cfg.Calls, addr, callLog, logQuery{inst.raft.CurrentTerm(), index})
}

// handleLog serves callLog. It fails unless this node's log must have all that the caller has applied.
func (s *Store) handleLog(ctx context.Context, _ string, q logQuery) (logReport, error) {
	notLeader := apierr.Errorf(apierr.NotLeader, "this node is not the current leader")
	inst := s.running.Load()
	if inst == nil {
		return logReport{}, notLeader
	}

	// If the caller has seen a later term, this node may have been deposed, unless it can still commit.
	term := inst.raft.CurrentTerm()
	if inst.raft.State() != raft.Leader || (term < q.Term && inst.barrier(ctx, s.cfg.WatchInterval) != nil) {
		return logReport{}, notLeader
	}

	report, err := await(ctx, inst, func() (logReport, error) { return inst.describeLog(q.Index), nil })
	if err != nil || inst.raft.State() != raft.Leader || inst.raft.CurrentTerm() != term {
		return logReport{}, notLeader
	}
	return report, nil
}

// describeLog returns the end of the log, and the checksum of an entry. One that a raft snapshot covers counts as
// compacted; see findApplied.
func (i *instance) describeLog(index uint64) logReport {
	report := logReport{Last: i.raft.LastIndex()}
	covered, err := strconv.ParseUint(i.raft.Stats()["last_snapshot_index"], 10, 64)

	var l raft.Log
	if err == nil && index > covered && catchPanic(func() error { return i.guard.disk.GetLog(index, &l) }) == nil {
		report.Sum = checksum(&l)
	}
	return report
}
