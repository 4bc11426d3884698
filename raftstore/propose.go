package raftstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// The names of the RPCs between stores.
const (
	callPropose = "raft.propose"
	callMember  = "raft.member"
	callStatus  = "raft.status"
)

// localApplyTimeout bounds how long Propose waits for this node to apply an entry that the leader has committed.
const followWait = time.Second

// unknownOutcomeError marks a proposal that may or may not take effect.
type unknownError struct{ cause error }

func (e *unknownError) Error() string { return e.cause.Error() }
func (e *unknownError) Unwrap() error { return e.cause }

// Propose commits a change, forwarding it to the leader if necessary, and returns its outcome once the local State
// includes it. For a rejected change, it returns the outcome and also the rejection as the error.
//
// It fails with policy.Unavailable, within WriteTimeout, if there is no leader or the outcome is unknown; the change
// may then still be committed. A change with a Request ID can be proposed again and takes effect only once, and Propose
// itself retries it across leader changes. A change without one is not retried after an unknown outcome. Bodies over
// 256 KiB are sent in chunks, each with its own WriteTimeout.
func (s *Store) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	c.Syntax = change.CheckSyntax(c.Body)
	e, err := newEntry(c)
	if err != nil {
		return policy.Outcome{}, err
	}
	began := time.Now()
	var o policy.Outcome
	if e.Size() > stageOver {
		o, err = s.stage(ctx, c, e)
	} else {
		o, err = s.propose(ctx, e, 0)
	}
	s.metrics.proposed(time.Since(began), o, err)
	if err == nil && o.Refused != nil {
		err = o.Refused
	}
	return o, err
}

// newEntry encodes a change once, for all attempts and all nodes on its way.
func newEntry(c change.Change) (change.Entry, error) {
	e, err := change.NewEntry(c)
	if err != nil {
		err = policy.Errorf(policy.Invalid, "%v", err)
	}
	return e, err
}

// proposeEntry commits one entry through the current leader, retrying where that is safe. size is that of the staged
// write that the entry commits, or 0; it extends the timeout.
func (s *Store) propose(ctx context.Context, e change.Entry, size int) (policy.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout+timeFor(size))
	defer cancel()
	var unknown error
	leaderless := time.NewTimer(s.cfg.LeaderWait)
	defer leaderless.Stop()
	for {
		moved := s.moved.wait()
		o, err := s.attempt(ctx, e)
		if err == nil {
			s.follow(ctx, o.Index)
			return o, nil
		}
		if errors.As(err, new(*unknownError)) {
			unknown = err
			if e.Request() == "" {
				return o, outcomeUnknown(e, unknown)
			}
			leaderless.Reset(s.cfg.LeaderWait)
		} else if policy.KindOf(err) != policy.NotLeader {
			return o, err
		}
		select {
		case <-moved:
		case <-time.After(50 * time.Millisecond): // the leader may not be ready, or not know yet that it leads
		case <-leaderless.C:
			if unknown != nil {
				return o, outcomeUnknown(e, unknown)
			}
			return o, s.unavailable()
		case <-ctx.Done():
			if unknown == nil {
				return o, s.unavailable()
			}
			return o, outcomeUnknown(e, unknown)
		}
	}
}

// extraTimeout returns the additional time that a write of size bytes may take: a second per MiB, for a slow and busy
// machine.
func timeFor(size int) time.Duration { return time.Duration(size) * time.Second >> 20 }

// outcomeUnknown returns the error for a proposal that may have been committed, with advice on retrying.
func outcomeUnknown(e change.Entry, cause error) error {
	next := "it had no request id, so check whether it took effect before you retry"
	if e.Request() != "" {
		next = fmt.Sprintf("retry with the same request id %q; it is applied only once", e.Request())
	}
	return policy.Errorf(policy.Unavailable, "outcome unknown (%v); %s", cause, next)
}

// tryPropose makes one attempt to commit an entry. A NotLeader error means that nothing was proposed.
func (s *Store) attempt(ctx context.Context, e change.Entry) (policy.Outcome, error) {
	inst := s.running.Load()
	if inst == nil {
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "Raft is not running here")
	}
	addr, id := inst.raft.LeaderWithID()
	switch {
	case id == raft.ServerID(s.cfg.ServerID):
		return s.lead(ctx, e)
	case addr == "":
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "no leader is known here")
	}
	return s.forward(ctx, inst, string(addr), e)
}

// proposeAsLeader commits an entry on this node, once its leader term is ready.
func (s *Store) lead(ctx context.Context, e change.Entry) (policy.Outcome, error) {
	inst, r := s.running.Load(), s.reign.Load()
	if inst == nil || r == nil {
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "this node is not the leader")
	}
	select {
	case <-r.ready:
		return s.commit(ctx, inst, r, e)
	case <-r.ctx.Done():
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "this node is no longer the leader")
	case <-ctx.Done():
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "this leader was not ready in time")
	}
}

// commit stamps an entry with the State clock, appends it to the log and waits for its outcome.
func (s *Store) commit(ctx context.Context, inst *instance, r *reign, e change.Entry) (policy.Outcome, error) {
	if stopped := inst.fsm.stopped.Load(); stopped != nil {
		return policy.Outcome{}, policy.Errorf(policy.Unsupported, "the leader is not accepting changes: %v", stopped)
	}
	data := e.Stamped(r.clock())
	select {
	case s.places <- struct{}{}:
	case <-ctx.Done():
		return policy.Outcome{}, policy.Errorf(policy.NotLeader, "%d writes are waiting here", maxInFlight)
	}
	inst.inFlight.Add(1)
	o, err := await(ctx, inst, func() (policy.Outcome, error) {
		defer func() {
			inst.landed()
			<-s.places
		}()
		future := inst.raft.Apply(data, s.cfg.WriteTimeout)
		if err := future.Error(); err != nil {
			return policy.Outcome{}, err
		}
		switch got := future.Response().(type) {
		case policy.Outcome:
			return got, nil
		case error:
			return policy.Outcome{}, got
		}
		return policy.Outcome{}, fmt.Errorf("the state machine answered %T", future.Response())
	})
	return o, classify(err)
}

// commitDone records that a proposal has finished. After the last one in flight, it requests a barrier to notify the
// followers.
func (i *instance) landed() {
	if i.inFlight.Add(-1) == 0 {
		select {
		case i.nudge <- struct{}{}:
		default:
		}
	}
}

// classifyRaftError converts an error from Raft to NotLeader if nothing was proposed, or to an unknownOutcomeError. It
// returns a policy.Error unchanged.
func classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return policy.Errorf(policy.NotLeader, "%v", err)
	case policy.KindOf(err) != "":
		return err
	}
	return &unknownError{err}
}

// forward sends an entry to the leader. If the leader changes, it abandons the call with an unknown outcome, unless the
// entry has no request ID and so cannot be retried.
func (s *Store) forward(ctx context.Context, inst *instance, addr string, e change.Entry) (policy.Outcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if e.Request() != "" {
		go s.cancelWhenDeposed(ctx, inst, addr, cancel)
	}
	answer, err := s.cfg.Calls.Call(ctx, addr, callPropose, e.Bytes())
	var o policy.Outcome
	switch {
	case err == nil:
		if err := json.Unmarshal(answer, &o); err != nil {
			return o, &unknownError{fmt.Errorf("the leader's answer cannot be read: %w", err)}
		}
		return o, nil
	case peer.Unsent(err):
		return o, policy.Errorf(policy.NotLeader, "%v", err)
	case policy.KindOf(err) == policy.Unavailable:
		return o, &unknownError{err}
	case policy.KindOf(err) == policy.NotFound: // the other node's store is not running
		return o, policy.Errorf(policy.NotLeader, "%v", err)
	}
	return o, err
}

// cancelOnLeaderChange calls cancel once addr is no longer the leader, or inst has ended.
func (s *Store) cancelWhenDeposed(ctx context.Context, inst *instance, addr string, cancel context.CancelFunc) {
	for {
		moved := s.moved.wait()
		if now, _ := inst.raft.LeaderWithID(); string(now) != addr || s.running.Load() != inst {
			cancel()
			return
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// handlePropose commits an entry that another node forwarded. It never forwards it again.
func (s *Store) answerPropose(ctx context.Context, _ string, body []byte) ([]byte, error) {
	e, err := change.ParseEntry(body)
	if err != nil {
		return nil, err
	}
	o, err := s.lead(ctx, e)
	if err != nil {
		return nil, err
	}
	return json.Marshal(o)
}

// awaitLocalApply waits briefly until this node has applied a committed index, so that clients can read their own
// writes here.
func (s *Store) follow(ctx context.Context, index uint64) {
	if s.Held() {
		return // a hold may last long
	}
	ctx, cancel := context.WithTimeout(ctx, followWait)
	defer cancel()
	if err := s.Wait(ctx, index); err != nil {
		s.log.Debug("a write is committed but not applied here yet", "error", err)
	}
}
