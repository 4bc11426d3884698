package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// stopTimeout bounds how long Run waits for a hanging disk when the node stops.
const stopWait = 5 * time.Second

var errStuck = errors.New("cannot stop Raft because the disk hangs")

// errInstanceEnded means that the Raft instance was shut down during a call.
var errGone = errors.New("this node's Raft was shut down meanwhile")

// runInstance runs an open Raft instance and its background tasks until ctx is done or the disk fails or hangs. It then
// closes the instance, and returns the reason.
func (s *Store) serve(ctx context.Context, inst *instance) error {
	s.running.Store(inst)
	s.down("")
	s.moved.fire()
	s.log.Info("Raft is open", "id", s.cfg.ServerID, "address", s.cfg.LocalAddr, "index", s.State().Index)

	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	hung := make(chan error, 1)
	inst.group.Go(func() { s.watchLeader(work, inst) })
	inst.group.Go(func() { s.watchLeadership(work, inst) })
	inst.group.Go(func() { s.nudger(work, inst) })
	inst.group.Go(func() { s.watchCommits(work, inst, hung) })
	inst.group.Go(func() { s.compact(work, inst) })

	var why error
	select {
	case <-ctx.Done():
		s.handOver(inst)
		why = ctx.Err()
	case <-inst.guard.failed:
		why = inst.guard.poisoned()
	case why = <-hung:
		inst.guard.poison(why)
	}
	s.down(why.Error())
	s.heardUntil(inst)
	s.running.Store(nil)
	close(inst.ended)
	stop()
	s.moved.fire()

	closed := make(chan struct{})
	go func() { s.cleanup(inst); close(closed) }()
	inst.group.Wait()
	return s.waitClosed(ctx, inst, closed, why)
}

// waitClosed waits until a Raft instance has closed, after which its files may be reopened, and returns why. Once ctx
// is done, it waits no longer than stopTimeout.
func (s *Store) waitClosed(ctx context.Context, inst *instance, closed chan struct{}, why error) error {
	look := time.NewTicker(time.Second)
	defer look.Stop()
	stopping := ctx.Done()
	var last <-chan time.Time
	for {
		select {
		case <-closed:
			return why
		case <-stopping:
			stopping, last = nil, time.After(stopWait)
		case <-last:
			return fmt.Errorf("%w: %s", errStuck, inst.guard.hanging(0))
		case <-look.C:
			if h := inst.guard.hanging(time.Second); h != "" {
				s.down(fmt.Sprintf("%v; %s", why, h))
			}
		}
	}
}

// Yield transfers leadership to another node, if this node is the leader.
func (s *Store) Yield() {
	if inst := s.running.Load(); inst != nil {
		s.handOver(inst)
	}
}

// transferLeadership transfers leadership to another node within a bounded time, as before a planned stop.
func (s *Store) handOver(inst *instance) {
	if inst.raft.State() != raft.Leader || len(inst.raft.GetConfiguration().Configuration().Servers) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), min(2*s.cfg.ElectionTimeout+time.Second, stopWait))
	defer cancel()
	if err := awaitFuture(ctx, inst, inst.raft.LeadershipTransfer); err != nil {
		s.log.Warn("could not transfer leadership; the other nodes will elect a leader", "error", err)
	}
}

// await runs a call into Raft, and waits for it until ctx is done or the instance ends, because Raft's futures may
// never complete. An abandoned call keeps running, so callers must bound their number.
func await[T any](ctx context.Context, i *instance, call func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		v, err := call()
		done <- result{v, err}
	}()
	var none T
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	case <-i.ended:
		select {
		case r := <-done: // it may have completed at the last moment
			return r.value, r.err
		default:
			return none, errGone
		}
	}
}

// awaitFuture is like await, for a future without a value.
func awaitFuture(ctx context.Context, i *instance, call func() raft.Future) error {
	_, err := await(ctx, i, func() (struct{}, error) { return struct{}{}, call().Error() })
	return err
}

// barrier commits a no-op entry, and waits until all earlier entries are applied.
func (i *instance) barrier(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return awaitFuture(ctx, i, func() raft.Future { return i.raft.Barrier(timeout) })
}

// announceCommits commits one barrier after each burst of proposals. Followers learn the commit index from the leader's
// next message, which would otherwise come about 75 ms later. An idle leader sends none.
func (s *Store) nudger(ctx context.Context, inst *instance) {
	for {
		select {
		case <-inst.nudge:
		case <-ctx.Done():
			return
		}
		alone := len(inst.raft.GetConfiguration().Configuration().Servers) < 2
		if alone || s.cfg.seams.noNudge || inst.inFlight.Load() > 0 { // a proposal in flight carries the index, and signals again
			continue
		}
		_ = inst.barrier(ctx, s.cfg.WatchInterval) // a failure means lost leadership, or a hang for the watchdog
	}
}

// idleProbeTicks is how many watchdog ticks pass between an idle leader's probes. Each probe is written to every node's
// disk.
const restLooks = 10

// runCommitWatchdog checks that the leader can still commit, by committing a barrier when nothing else was committed:
// at every tick while a proposal waits, and less often when idle. A leader whose disk hangs would keep its followers by
// heartbeats, so after maxWatchdogMisses it reports the hang on hung.
func (s *Store) watchCommits(ctx context.Context, inst *instance, hung chan<- error) {
	tick := time.NewTicker(s.cfg.WatchInterval)
	defer tick.Stop()
	misses, last, rested := 0, uint64(0), 0
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		commit := inst.raft.CommitIndex()
		moved := commit != last
		last = commit
		if moved || inst.raft.State() != raft.Leader {
			misses, rested = 0, 0
			continue
		}
		if rested++; misses == 0 && inst.inFlight.Load() == 0 && rested < restLooks {
			continue
		}
		err := inst.barrier(ctx, s.cfg.WatchInterval)
		if err == nil || inst.raft.State() != raft.Leader || inst.raft.CommitIndex() != commit {
			misses, rested, last = 0, 0, inst.raft.CommitIndex()
			continue
		}
		if misses++; misses >= watchMisses {
			hung <- fmt.Errorf("this leader has committed nothing for %v and is stepping down; %s", time.Duration(misses)*2*s.cfg.WatchInterval, inst.guard.hanging(0))
			return
		}
	}
}

// snapshotRetry is the interval between attempts to save a raft snapshot that failed.
const snapshotRetry = 10 * time.Second

// runSnapshots takes a raft snapshot when many bytes have been applied since the last one, or when the last one failed.
// Raft itself counts only entries, most of which are small, and waits as long after a failure as after a success.
func (s *Store) compact(ctx context.Context, inst *instance) {
	tick, retry := time.NewTicker(s.cfg.SnapshotInterval), time.NewTicker(snapshotRetry)
	defer tick.Stop()
	defer retry.Stop()
	for {
		due := false
		select {
		case <-tick.C:
			due = inst.fsm.written.Load() >= s.cfg.SnapshotBytes
		case <-retry.C:
			due = s.unsaved.Load()
		case <-ctx.Done():
			return
		}
		if !due {
			continue
		}
		s.unsaved.Store(false)
		err := awaitFuture(ctx, inst, func() raft.Future { return inst.raft.Snapshot() })
		if err != nil && ctx.Err() == nil {
			s.unsaved.Store(true)
			s.log.Warn("could not create a raft snapshot; retrying", "in", snapshotRetry, "error", err)
		}
	}
}

// watchLeaderChanges wakes waiting proposals when the known leader changes.
func (s *Store) watchLeader(ctx context.Context, inst *instance) {
	seen := make(chan raft.Observation, 1)
	observer := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	inst.raft.RegisterObserver(observer)
	defer inst.raft.DeregisterObserver(observer)
	for {
		select {
		case <-seen:
			s.moved.fire()
		case <-ctx.Done():
			return
		}
	}
}
