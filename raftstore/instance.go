package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// stopTimeout bounds how long Run waits for a hanging disk when the node stops.
const stopTimeout = 5 * time.Second

var errDiskHung = errors.New("cannot stop Raft because the disk hangs: Raft did not finish shutting down in time; check the disk that holds this node's data directory")

// errInstanceEnded means that the Raft instance was shut down during a call.
var errInstanceEnded = errors.New("this node's Raft was shut down while the request was in progress")

// runInstance runs an open Raft instance and its background tasks until ctx is done, the disk fails or Raft is stuck.
// It then closes the instance, and returns the reason.
func (s *Store) runInstance(ctx context.Context, inst *instance) error {
	s.running.Store(inst)
	s.setProblem("")
	s.changed.fire()
	s.log.Info("Raft is open", "id", s.cfg.ServerID, "address", s.cfg.LocalAddr, "index", s.State().Index)

	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	reopen := make(chan error, 2) // one for each sender
	inst.group.Go(func() { s.watchLeaderChanges(work, inst) })
	inst.group.Go(func() { s.watchLeadership(work, inst) })
	inst.group.Go(func() { s.announceCommits(work, inst) })
	inst.group.Go(func() { s.runCommitWatchdog(work, inst, reopen) })
	inst.group.Go(func() { s.runSnapshots(work, inst) })
	inst.group.Go(func() { s.watchLeaderSilence(work, inst, reopen) })
	inst.group.Go(func() { inst.watchRivals(work) })
	inst.group.Go(func() { s.measureLinks(work, inst) })
	inst.group.Go(func() { s.runStepAside(work, inst) })
	inst.group.Go(func() { s.watchLogFile(work, inst) })
	inst.group.Go(func() { s.watchDivergence(work, inst) })
	if t, ok := inst.trans.(*screenedTransport); ok {
		inst.group.Go(func() { t.run(work) })
	}

	var why error
	select {
	case <-ctx.Done():
		s.transferLeadership(inst)
		why = ctx.Err()
	case <-inst.guard.failed:
		why = inst.guard.poisoned()
		if !errors.Is(why, errRewound) && !errors.Is(why, ErrDiverged) {
			s.recordDiskFault(inst, why.Error())
		}
	case why = <-reopen:
		inst.guard.poison(why)
	}
	s.setProblem(why.Error())
	s.saveLastContact(inst)
	s.running.Store(nil)
	close(inst.ended)
	stop()
	s.changed.fire()

	closed := make(chan struct{})
	go func() {
		s.closeInstance(inst)
		close(closed)
	}()
	inst.group.Wait()
	return s.waitClosed(ctx, inst, closed, why)
}

// waitClosed waits until a Raft instance has closed, after which its files may be reopened, and returns why. Once ctx
// is done, it waits no longer than stopTimeout.
func (s *Store) waitClosed(ctx context.Context, inst *instance, closed chan struct{}, why error) error {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	stopping := ctx.Done()
	var last <-chan time.Time
	for {
		select {
		case <-closed:
			return why
		case <-stopping:
			stopping, last = nil, time.After(stopTimeout)
		case <-last:
			return fmt.Errorf("%w: %s", errDiskHung, inst.guard.describeHang(0))
		case <-ticker.C:
			if h := inst.guard.describeHang(time.Second); h != "" {
				s.setProblem(fmt.Sprintf("%v; %s", why, h))
				s.recordDiskFault(inst, h)
			}
		}
	}
}

// TransferLeadership transfers leadership to another node, if this node is the leader.
func (s *Store) TransferLeadership() {
	if inst := s.running.Load(); inst != nil {
		s.transferLeadership(inst)
	}
}

// transferLeadership transfers leadership to another node within a bounded time, as before a planned stop.
func (s *Store) transferLeadership(inst *instance) {
	if inst.raft.State() != raft.Leader || len(s.otherVoters()) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), min(s.cfg.HeartbeatTimeout+time.Second, stopTimeout))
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
			return none, errInstanceEnded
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
func (s *Store) announceCommits(ctx context.Context, inst *instance) {
	for {
		select {
		case <-inst.barrierWanted:
		case <-ctx.Done():
			return
		}

		alone := len(inst.raft.GetConfiguration().Configuration().Servers) < 2
		if alone || s.cfg.hooks.noCommitBarrier || inst.inFlight.Load() > 0 { // a proposal in flight carries the index, and signals again
			continue
		}
		_ = inst.barrier(ctx, s.cfg.WatchInterval) // a failure means lost leadership, or a hang for the watchdog
	}
}

// snapshotRetry is the interval between attempts to save a raft snapshot that failed.
const snapshotRetry = 10 * time.Second

// runSnapshots takes a raft snapshot when the entries since the last one are large or slow, or when that one failed.
// Raft itself counts only entries, most of which are small, and waits as long after a failure as after a success.
func (s *Store) runSnapshots(ctx context.Context, inst *instance) {
	tick, retry := time.NewTicker(s.cfg.SnapshotInterval), time.NewTicker(snapshotRetry)
	defer tick.Stop()
	defer retry.Stop()

	previous := inst.raft.AppliedIndex()
	for {
		due := false
		select {
		case <-tick.C:
			due = inst.fsm.appliedBytes.Load() >= s.cfg.SnapshotBytes
		case <-retry.C:
			due = s.unsaved.Load()
		case <-ctx.Done():
			return
		}

		if !due {
			continue
		}

		s.unsaved.Store(false)
		index := inst.raft.AppliedIndex()
		inst.setTrailingLogs(min(s.cfg.TrailingLogs, index-previous)) // the usual number of large entries would be gigabytes
		err := awaitFuture(ctx, inst, func() raft.Future { return inst.raft.Snapshot() })
		inst.setTrailingLogs(s.cfg.TrailingLogs)

		if err == nil {
			previous = index
		} else if ctx.Err() == nil {
			s.unsaved.Store(true)
			s.log.Warn("could not create a raft snapshot; retrying", "in", snapshotRetry, "error", err)
		}
	}
}

// setTrailingLogs sets how many entries the log keeps before a raft snapshot's index.
func (i *instance) setTrailingLogs(n uint64) {
	i.reloading.Lock()
	defer i.reloading.Unlock()

	c := i.raft.ReloadableConfig()
	c.TrailingLogs = n
	_ = i.raft.ReloadConfig(c) // every number is valid
}

// watchLeaderChanges wakes waiting proposals when the known leader changes.
func (s *Store) watchLeaderChanges(ctx context.Context, inst *instance) {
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
			s.changed.fire()
		case <-ctx.Done():
			return
		}
	}
}
