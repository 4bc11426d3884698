package raftstore

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// leaderTerm is one term in which this node is the leader.
type leaderTerm struct {
	term      uint64
	ctx       context.Context // canceled when leadership ends
	cancel    context.CancelFunc
	ready     chan struct{} // closed when all entries of earlier terms are applied
	baseClock int64         // the State clock when the term became ready
	readyAt   time.Time     // the local time then, with its monotonic reading
	revision  uint64        // the state's revision then
}

// clock returns the current State clock: its value at the start of the term, plus the monotonic time since.
func (lt *leaderTerm) clock() int64 { return lt.baseClock + int64(time.Since(lt.readyAt)) }

// Clock returns the current State clock, as the leader stamps it on changes. On other nodes it returns the clock of the
// last change.
func (s *Store) Clock() int64 {
	if lt := s.leaderTerm.Load(); lt != nil {
		select {
		case <-lt.ready:
			return lt.clock()
		default: // the term's clock is not set yet
		}
	}
	return s.State().Clock
}

// watchLeadership keeps s.leaderTerm in line with Raft's role. LeaderCh keeps only its latest value, so each signal is
// only a hint to check the role.
func (s *Store) watchLeadership(ctx context.Context, inst *instance) {
	defer s.stepDown()

	resumeClock(s.holder.timekeeper, s.cfg.Dir, s.holder.clocks(), s.log)
	peer.Handle(s.cfg.Calls, callClock, s.handleClock)
	defer s.cfg.Calls.Register(callClock.Spec, nil)

	for {
		select {
		case <-inst.raft.LeaderCh():
		case <-ctx.Done():
			return
		}

		term := inst.raft.CurrentTerm()
		leads := inst.raft.State() == raft.Leader
		if lt := s.leaderTerm.Load(); lt != nil && leads && lt.term == term {
			continue
		}

		s.stepDown()
		if leads {
			s.becomeLeader(ctx, inst, term)
		}
	}
}

// stepDown ends the current leader term, if there is one.
func (s *Store) stepDown() {
	if lt := s.leaderTerm.Swap(nil); lt != nil {
		lt.cancel()
		s.log.Info("this node is no longer the leader", "term", lt.term)
		s.changed.fire()
	}
}

// becomeLeader starts a leader term, and prepares it in the background.
func (s *Store) becomeLeader(ctx context.Context, inst *instance, term uint64) {
	lt := &leaderTerm{term: term, ready: make(chan struct{})}
	lt.ctx, lt.cancel = context.WithCancel(ctx)
	s.leaderTerm.Store(lt)
	s.log.Info("this node is now the leader", "term", term)
	inst.group.Go(func() { s.prepareTerm(inst, lt) })
	s.changed.fire()
}

// prepareTerm waits until all entries that earlier leaders committed are applied, and then starts the term's clock and
// marks it ready. It gives up if the term ends.
func (s *Store) prepareTerm(inst *instance, lt *leaderTerm) {
	for {
		err := inst.barrier(lt.ctx, s.cfg.WatchInterval)
		if lt.ctx.Err() != nil {
			return
		}

		inst.termRefused.Store(errors.Is(err, raft.ErrLeadershipTransferInProgress))
		if err == nil {
			break
		}

		select {
		case <-time.After(10 * time.Millisecond):
		case <-lt.ctx.Done():
			return
		}
	}

	// A leader must decide on the newest state. If that is not usable here, making it so may take another leader.
	for !s.holder.release() {
		s.transferLeadership(inst)

		select {
		case <-time.After(100 * time.Millisecond):
		case <-lt.ctx.Done():
			return
		}
	}

	s.startTermClock(lt)
	close(lt.ready)
	s.changed.fire()
	s.commitBootstrap(inst, lt)
}

// commitBootstrap commits the cluster's first change, if the cluster is new. It retries until that succeeds or the term
// ends.
func (s *Store) commitBootstrap(inst *instance, lt *leaderTerm) {
	if s.cfg.Bootstrap == nil || s.State().Cluster.ID != "" {
		return
	}

	for lt.ctx.Err() == nil {
		e, err := newEntry(*s.cfg.Bootstrap)
		if err == nil {
			_, err = s.commit(lt.ctx, inst, lt, e)
		}
		if err == nil {
			return
		}

		s.log.Error("the cluster's first change was not accepted", "error", err)
		select {
		case <-time.After(time.Second):
		case <-lt.ctx.Done():
		}
	}
}

// RunAsLeader calls duties whenever this node becomes the leader, until ctx is done. Calls do not overlap. duties is called
// once per term, when State includes all entries of earlier terms. Its context is canceled when leadership ends, and it
// should then return promptly. If it returns early, it is not called again in that term.
func (s *Store) RunAsLeader(ctx context.Context, duties func(ctx context.Context, term uint64)) error {
	for {
		lt := s.awaitLeaderTerm(ctx)
		if lt == nil {
			return nil
		}

		work, cancel := context.WithCancel(lt.ctx)
		stop := context.AfterFunc(ctx, cancel)
		duties(work, lt.term)
		stop()
		cancel()

		select {
		case <-lt.ctx.Done():
		case <-ctx.Done():
			return nil
		}
	}
}

// awaitLeaderTerm waits until this node is the leader and ready, and returns the term. It returns nil if ctx is done
// first.
func (s *Store) awaitLeaderTerm(ctx context.Context) *leaderTerm {
	for {
		changed := s.changed.wait()
		if lt := s.leaderTerm.Load(); lt != nil {
			select {
			case <-lt.ready:
				return lt
			default:
			}
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}
