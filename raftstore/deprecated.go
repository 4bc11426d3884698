package raftstore

import (
	"context"
	"log/slog"

	"github.com/meridian-gtm/meridian/policy"
)

// Beat commits an entry that changes nothing. It fails unless this node is the leader.
//
// Deprecated: The store commits such entries itself when it needs them.
func (s *Store) Beat(ctx context.Context) error {
	inst := s.running.Load()
	if inst == nil || s.leaderTerm.Load() == nil {
		return policy.Errorf(policy.NotLeader, "this node does not lead")
	}
	inst.inFlight.Add(1)
	defer inst.commitDone()
	return inst.barrier(ctx, s.cfg.WatchInterval)
}

// HasLeader reports whether this node is the leader or follows one.
//
// Deprecated: Check whether [Status.Leader] is empty.
func (st Status) HasLeader() bool { return st.Leader != "" }

// Deprecated: Use [ClockReading].
type Reading = ClockReading

// Deprecated: Use [ClockReport].
type Told = ClockReport

// Deprecated: Use [ClockCheckpoint].
type Mark = ClockCheckpoint

// Deprecated: Use [ParseClockCheckpoint].
func ParseMark(text string) (m Mark, err error) { return ParseClockCheckpoint(text) }

// Deprecated: Use [Timekeeper.Observe].
func (k *Timekeeper) Saw(clock int64, now Reading) { k.Observe(clock, now) }

// Deprecated: Use [Timekeeper.SyncTo].
func (k *Timekeeper) Follow(clock int64, now Reading) { k.SyncTo(clock, now) }

// Deprecated: Use [Timekeeper.Checkpoint].
func (k *Timekeeper) Mark(now Reading) (m Mark, ok bool) { return k.Checkpoint(now) }

// Deprecated: Use [Timekeeper.Report].
func (k *Timekeeper) Tell(now Reading) Told { return k.Report(now) }

// Deprecated: Use [Timekeeper.StartTerm].
func (k *Timekeeper) Begin(now Reading, others ...Told) int64 { return k.StartTerm(now, others...) }

// Deprecated: Use [Timekeeper.DowntimeUncounted].
func (k *Timekeeper) Stands() bool { return k.DowntimeUncounted() }

// Deprecated: Use [HasRaftState].
func Remembers(dir string) bool { return HasRaftState(dir) }

// Deprecated: Use [ReplayLog].
func Recall(dir string, from *policy.State, index uint64, log *slog.Logger) (*policy.State, error) {
	return ReplayLog(dir, from, index, log)
}

// Deprecated: Use [SalvagedLog].
type Remains = SalvagedLog

// Deprecated: Use [BootstrapFromState].
func Found(dir, id, addr string, s *policy.State, log *slog.Logger) error {
	return BootstrapFromState(dir, id, addr, s, log)
}

// Deprecated: Use [LeaderContactTimeout].
const LedFor = LeaderContactTimeout

// Deprecated: Use [QueryStatus].
func Ask(ctx context.Context, c Calls, addr string) (Standing, error) {
	return QueryStatus(ctx, c, addr)
}

// Deprecated: Use [StateHash].
type Sum = StateHash

// Deprecated: Use [Store.HashAt].
func (s *Store) Sum(at policy.Position) (uint64, bool) { return s.HashAt(at) }

// Deprecated: Use [Store.StableHash].
func (s *Store) Settled() (Sum, bool) { return s.StableHash() }

// Deprecated: Use [Store.TransferLeadership].
func (s *Store) Yield() { s.TransferLeadership() }

// Deprecated: Use [Store.SyncClock].
func (s *Store) KeepClock(ctx context.Context) error { return s.SyncClock(ctx) }

// Deprecated: Use [Store.ReplicatedPosition].
func (s *Store) Reached() policy.Position { return s.ReplicatedPosition() }

// Deprecated: Use [Store.PromotableNonvoters].
func (s *Store) PromoteReady(ctx context.Context) []Server { return s.PromotableNonvoters(ctx) }

// Deprecated: Use [Store.RunAsLeader].
func (s *Store) Lead(ctx context.Context, duties func(ctx context.Context, term uint64)) error {
	return s.RunAsLeader(ctx, duties)
}
