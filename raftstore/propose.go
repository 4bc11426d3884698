package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// localApplyTimeout bounds how long Propose waits for this node to apply an entry that the leader has committed.
const localApplyTimeout = time.Second

// unknownOutcomeError marks a proposal that may or may not take effect.
type unknownOutcomeError struct{ cause error }

func (e *unknownOutcomeError) Error() string { return e.cause.Error() }
func (e *unknownOutcomeError) Unwrap() error { return e.cause }

// Propose commits a change, forwarding it to the leader if necessary, and returns its outcome once the local State
// includes it, or a second later if this node is behind. For a rejected change, it returns the outcome and also the
// rejection as the error.
//
// It fails with apierr.Unavailable, within WriteTimeout, if there is no leader or the outcome is unknown; the change
// may then still be committed. A change with a Request ID can be proposed again and takes effect only once, and Propose
// itself retries it across leader changes. A change without one is not retried after an unknown outcome. Bodies over
// 256 KiB are sent in chunks, each with its own WriteTimeout.
func (s *Store) Propose(ctx context.Context, c change.Change) (policy.Outcome, error) {
	c.Syntax = change.CheckSyntax(c.Body)
	c.Loads = s.checkLoads(c)
	if c.Loads != nil && !errors.Is(ctx.Err(), context.Canceled) {
		ctx = context.WithoutCancel(ctx) // a long forecast must not use up the time for the write, which WriteTimeout bounds
	}

	e, err := newEntry(c)
	if err != nil {
		return policy.Outcome{}, err
	}

	began := time.Now()
	var o policy.Outcome
	if e.Size() > stageThreshold {
		o, err = s.proposeStaged(ctx, c, e)
	} else {
		o, err = s.proposeEntry(ctx, e, 0)
	}

	s.metrics.observeProposal(time.Since(began), o, err)
	if err == nil && o.Refused != nil {
		err = o.Refused
	}
	return o, err
}

// checkLoads makes the forecasts that maxLoad rules need for a change. It returns nil after a panic, which on the
// goroutine of a leader's duty would end the process.
func (s *Store) checkLoads(c change.Change) *change.LoadCheck {
	defer func() {
		if r := recover(); r != nil {
			s.log.Error("a load forecast panicked; this is a bug", "panic", r)
		}
	}()
	return s.cfg.Validated.CheckLoads(s.State(), c, s.Clock())
}

// newEntry encodes a change once, for all attempts and all nodes on its way.
func newEntry(c change.Change) (change.Entry, error) {
	e, err := change.NewEntry(c)
	if err != nil {
		err = apierr.Errorf(apierr.Invalid, "%v", err)
	}
	return e, err
}

// proposeEntry commits one entry through the current leader, and waits briefly for this node to apply it. size is that
// of the staged write that the entry commits, or 0; it extends the timeout.
func (s *Store) proposeEntry(ctx context.Context, e change.Entry, size int) (policy.Outcome, error) {
	o, _, err := s.replicate(ctx, e, extraTimeout(size), e.Request() != "")
	if err == nil {
		s.awaitLocalApply(ctx, o.Index)
	}
	return o, err
}

// slowestLink is the rate, in bytes a second, at which an entry must at least travel.
const slowestLink = 4 << 10

// replicate commits one entry through the current leader, within WriteTimeout plus extra and the time to send it. If
// repeatable is set, it also retries after an unknown outcome, and repeated reports whether it did.
func (s *Store) replicate(ctx context.Context, e change.Entry, extra time.Duration, repeatable bool) (o policy.Outcome, repeated bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.WriteTimeout+extra+time.Duration(e.Size()/slowestLink)*time.Second)
	defer cancel()

	var unknown error
	leaderless := time.NewTimer(s.cfg.LeaderWait)
	defer leaderless.Stop()

	for {
		changed := s.changed.wait()
		o, err = s.tryPropose(ctx, e, repeatable)
		if repeatable && apierr.KindOf(err) == apierr.NotLeader {
			if via, ok := s.findRelay(); ok { // not canceled by a heartbeat, because the direct link is still bad
				o, err = s.sendEntry(ctx, s.currentAddr(via.Server), callRelay, e)
			}
		}

		switch {
		case err == nil:
			return o, unknown != nil, nil
		case errors.As(err, new(*unknownOutcomeError)):
			unknown = err
			if !repeatable {
				return o, false, outcomeUnknown(e, unknown)
			}
			leaderless.Reset(s.cfg.LeaderWait)
		case apierr.KindOf(err) == apierr.NotLeader:
		case unknown != nil: // this refusal says nothing about the earlier attempt
			return o, false, outcomeUnknown(e, unknown)
		default:
			return o, false, err
		}

		select {
		case <-changed:
			continue
		case <-time.After(50 * time.Millisecond): // the leader may not be ready, or not know yet that it leads
			continue
		case <-leaderless.C:
		case <-ctx.Done():
		}

		if unknown != nil {
			return o, false, outcomeUnknown(e, unknown)
		}
		return o, false, s.notProposedError(err)
	}
}

// notProposedError returns the error for an entry that no leader accepted in time. cause is that of the last attempt.
func (s *Store) notProposedError(cause error) error {
	leader := s.reachableLeader()
	if leader == "" {
		return s.noLeaderError()
	}

	err := apierr.Errorf(apierr.Unavailable, "nothing was changed: the leader, %s, did not accept the change in time (%v); try again, or move the lead with meridian cluster step-down", s.label(leader), cause)
	err.Code = message.SlowLeader
	return err
}

// extraTimeout returns the additional time that a write of size bytes may take: a second per MiB, for a slow and busy
// machine.
func extraTimeout(size int) time.Duration { return time.Duration(size) * time.Second >> 20 }

// outcomeUnknown returns the error for a proposal that may have been committed, with advice on retrying.
func outcomeUnknown(e change.Entry, cause error) error {
	next := "it had no request id, so check whether it took effect before you retry"
	if e.Request() != "" {
		next = fmt.Sprintf("retry with the same request id %q; it is applied only once", e.Request())
	}

	err := apierr.Errorf(apierr.Unavailable, "outcome unknown: the change may or may not have been applied (%v); %s", cause, next)
	err.Code = message.OutcomeUnknown
	return err
}

// tryPropose makes one attempt to commit an entry. A NotLeader error means that nothing was proposed.
func (s *Store) tryPropose(ctx context.Context, e change.Entry, repeatable bool) (policy.Outcome, error) {
	inst := s.running.Load()
	if inst == nil {
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "Raft is not running on this node")
	}

	addr, id := inst.raft.LeaderWithID()
	switch {
	case id == raft.ServerID(s.cfg.ServerID):
		return s.proposeAsLeader(ctx, e)
	case addr == "":
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "no leader is known to this node, so it cannot forward the change")
	}
	return s.forward(ctx, inst, string(addr), e, repeatable)
}

// proposeAsLeader commits an entry on this node, once its leader term is ready.
func (s *Store) proposeAsLeader(ctx context.Context, e change.Entry) (policy.Outcome, error) {
	inst, lt := s.running.Load(), s.leaderTerm.Load()
	if inst == nil || lt == nil {
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "this node is not the leader")
	}

	select {
	case <-lt.ready:
		return s.commit(ctx, inst, lt, e)
	case <-lt.ctx.Done():
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "this node is no longer the leader")
	case <-ctx.Done():
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "this leader was not ready in time to accept changes; try again")
	}
}

// commit stamps an entry with the State clock, appends it to the log and waits for its outcome. A registration that
// changes nothing is not appended, and neither is a change that Config.Admit refuses.
func (s *Store) commit(ctx context.Context, inst *instance, lt *leaderTerm, e change.Entry) (policy.Outcome, error) {
	if stopped := inst.fsm.stopped.Load(); stopped != nil {
		return policy.Outcome{}, apierr.Errorf(apierr.Unsupported, "the leader is not accepting changes: %v", stopped)
	}

	done, refusal := s.admit(e.Change())
	if refusal != nil {
		s.dropStaged(ctx, inst, lt, e)
		return s.refused(e, refusal), nil
	}

	repeated, isRepeat := e.Repeats(s.State())
	data := e.Stamped(lt.clock())
	select {
	case s.proposalSlots <- struct{}{}:
	case <-ctx.Done():
		done()
		return policy.Outcome{}, apierr.Errorf(apierr.NotLeader, "the leader is too busy to accept this change: %d writes are waiting to be committed", maxInFlight)
	}

	if isRepeat && !s.Held() {
		done()
		return repeated, s.confirmLead(ctx, inst)
	}

	// Raft may never complete the future. By the next term, State includes the change or it is lost.
	stop := context.AfterFunc(lt.ctx, done)

	inst.inFlight.Add(1)
	o, err := await(ctx, inst, func() (policy.Outcome, error) {
		defer func() {
			if stop() {
				done()
			}
			inst.commitDone()
			<-s.proposalSlots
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
		return policy.Outcome{}, fmt.Errorf("applying the change returned a result of unexpected type %T, which is a bug", future.Response())
	})
	return o, classifyRaftError(err)
}

// confirmLead waits until a majority has confirmed that this node still leads, and frees the caller's proposal slot. A
// state that was read before the call then had every acknowledged write.
func (s *Store) confirmLead(ctx context.Context, inst *instance) error {
	_, err := await(ctx, inst, func() (struct{}, error) {
		defer func() { <-s.proposalSlots }()
		return struct{}{}, s.verifyLead(ctx, inst)
	})
	if err != nil {
		return apierr.Errorf(apierr.NotLeader, "%v", err)
	}
	return nil
}

// commitDone records that a proposal has finished. After the last one in flight, it requests a barrier to notify the
// followers.
func (i *instance) commitDone() {
	if i.inFlight.Add(-1) == 0 {
		select {
		case i.barrierWanted <- struct{}{}:
		default:
		}
	}
}

// classifyRaftError converts an error from Raft to NotLeader if nothing was proposed, or to an unknownOutcomeError. It
// returns a apierr.Error unchanged.
func classifyRaftError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return apierr.Errorf(apierr.NotLeader, "%v", err)
	case apierr.KindOf(err) != "":
		return err
	}
	return &unknownOutcomeError{err}
}

// forward sends an entry to the leader. If the leader changes, it abandons the call with an unknown outcome, unless the
// entry cannot be retried.
func (s *Store) forward(ctx context.Context, inst *instance, addr string, e change.Entry, repeatable bool) (policy.Outcome, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if repeatable {
		go s.cancelOnLeaderChange(ctx, inst, addr, cancel)
	}
	return s.sendEntry(ctx, addr, callPropose, e)
}

// callPropose passes an entry to the leader.
var callPropose = peer.Call[proposal, policy.Outcome]{Name: "raft.propose"}

// A proposal is an entry on its way to another node.
type proposal struct{ change.Entry }

func (p proposal) MarshalBinary() ([]byte, error) { return p.Bytes(), nil }

func (p *proposal) UnmarshalBinary(body []byte) (err error) {
	p.Entry, err = change.ParseEntry(body)
	return err
}

// sendEntry passes an entry to another node in a call, and classifies errors as tryPropose does.
func (s *Store) sendEntry(ctx context.Context, addr string, call peer.Call[proposal, policy.Outcome], e change.Entry) (policy.Outcome, error) {
	o, err := peer.Ask(ctx, s.cfg.Calls, addr, call, proposal{e})
	switch {
	case err == nil:
		return o, nil
	case errors.Is(err, peer.ErrBadReply):
		return o, &unknownOutcomeError{err}
	case peer.IsUnsent(err):
		return o, apierr.Errorf(apierr.NotLeader, "%v", err)
	case apierr.KindOf(err) == apierr.Unavailable:
		return o, &unknownOutcomeError{err}
	case apierr.KindOf(err) == apierr.NotFound: // the other node's store is not running
		return o, apierr.Errorf(apierr.NotLeader, "%v", err)
	}

	return o, err
}

// cancelOnLeaderChange calls cancel once addr is no longer the leader, or inst has ended.
func (s *Store) cancelOnLeaderChange(ctx context.Context, inst *instance, addr string, cancel context.CancelFunc) {
	for {
		changed := s.changed.wait()
		if now, _ := inst.raft.LeaderWithID(); string(now) != addr || s.running.Load() != inst {
			cancel()
			return
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// handlePropose commits an entry that another node forwarded. It never forwards it again.
func (s *Store) handlePropose(ctx context.Context, _ string, p proposal) (policy.Outcome, error) {
	return s.proposeAsLeader(ctx, p.Entry)
}

// awaitLocalApply waits briefly until this node has applied a committed index, so that clients can read their own
// writes here.
func (s *Store) awaitLocalApply(ctx context.Context, index uint64) {
	if s.Held() {
		return // a hold may last long
	}
	ctx, cancel := context.WithTimeout(ctx, localApplyTimeout)
	defer cancel()
	if err := s.Wait(ctx, index); err != nil {
		s.log.Debug("a write is committed but not applied here yet", "error", err)
	}
}
