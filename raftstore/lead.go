package raftstore

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// leaderTerm is one term in which this node is the leader.
type reign struct {
	term     uint64
	ctx      context.Context // canceled when leadership ends
	end      context.CancelFunc
	ready    chan struct{} // closed when all entries of earlier terms are applied
	base     int64         // the State clock when the term became ready
	began    time.Time     // the local time then, with its monotonic reading
	revision uint64        // the state's revision then
}

// clock returns the current State clock: its value at the start of the term, plus the monotonic time since.
func (r *reign) clock() int64 { return r.base + int64(time.Since(r.began)) }

// Clock returns the current State clock, as the leader stamps it on changes. On other nodes it returns the clock of the
// last change.
func (s *Store) Clock() int64 {
	if r := s.reign.Load(); r != nil {
		select {
		case <-r.ready:
			return r.clock()
		default: // the term's clock is not set yet
		}
	}
	return s.State().Clock
}

// watchLeadership keeps s.leaderTerm in line with Raft's role. LeaderCh keeps only its latest value, so each signal is
// only a hint to check the role.
func (s *Store) watchLeadership(ctx context.Context, inst *instance) {
	defer s.dethrone()
	s.resumeClock()
	s.cfg.Calls.Handle(callClock, s.answerClock)
	defer s.cfg.Calls.Handle(callClock, nil)
	for {
		select {
		case <-inst.raft.LeaderCh():
		case <-ctx.Done():
			return
		}
		term := inst.raft.CurrentTerm()
		leads := inst.raft.State() == raft.Leader
		if r := s.reign.Load(); r != nil && leads && r.term == term {
			continue
		}
		s.dethrone()
		if leads {
			s.enthrone(ctx, inst, term)
		}
	}
}

// stepDown ends the current leader term, if there is one.
func (s *Store) dethrone() {
	if r := s.reign.Swap(nil); r != nil {
		r.end()
		s.log.Info("this node is no longer the leader", "term", r.term)
		s.moved.fire()
	}
}

// becomeLeader starts a leader term, and prepares it in the background.
func (s *Store) enthrone(ctx context.Context, inst *instance, term uint64) {
	r := &reign{term: term, ready: make(chan struct{})}
	r.ctx, r.end = context.WithCancel(ctx)
	s.reign.Store(r)
	s.log.Info("this node is now the leader", "term", term)
	inst.group.Go(func() { s.prepare(inst, r) })
	s.moved.fire()
}

// prepareTerm waits until all entries that earlier leaders committed are applied, and then starts the term's clock and
// marks it ready. It gives up if the term ends.
func (s *Store) prepare(inst *instance, r *reign) {
	for {
		err := inst.barrier(r.ctx, s.cfg.WatchInterval)
		if r.ctx.Err() != nil {
			return
		}
		if err == nil {
			break
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-r.ctx.Done():
			return
		}
	}
	s.board.release() // a leader must decide on the newest state
	s.beginClock(r)
	close(r.ready)
	s.moved.fire()
	s.firstChange(inst, r)
}

// commitBootstrap commits the cluster's first change, if the cluster is new. It retries until that succeeds or the term
// ends.
func (s *Store) firstChange(inst *instance, r *reign) {
	if s.cfg.Bootstrap == nil || s.State().Cluster.ID != "" {
		return
	}
	for r.ctx.Err() == nil {
		e, err := newEntry(*s.cfg.Bootstrap)
		if err == nil {
			_, err = s.commit(r.ctx, inst, r, e)
		}
		if err == nil {
			return
		}
		s.log.Error("the cluster's first change was not accepted", "error", err)
		select {
		case <-time.After(time.Second):
		case <-r.ctx.Done():
		}
	}
}

// Lead calls duties whenever this node becomes the leader, until ctx is done. Calls do not overlap. duties is called
// once per term, when State includes all entries of earlier terms. Its context is canceled when leadership ends, and it
// should then return promptly. If it returns early, it is not called again in that term.
func (s *Store) Lead(ctx context.Context, duties func(ctx context.Context, term uint64)) error {
	for {
		r := s.nextReign(ctx)
		if r == nil {
			return nil
		}
		work, cancel := context.WithCancel(r.ctx)
		stop := context.AfterFunc(ctx, cancel)
		duties(work, r.term)
		stop()
		cancel()
		select {
		case <-r.ctx.Done():
		case <-ctx.Done():
			return nil
		}
	}
}

// awaitLeaderTerm waits until this node is the leader and ready, and returns the term. It returns nil if ctx is done
// first.
func (s *Store) nextReign(ctx context.Context) *reign {
	for {
		moved := s.moved.wait()
		if r := s.reign.Load(); r != nil {
			select {
			case <-r.ready:
				return r
			default:
			}
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return nil
		}
	}
}
