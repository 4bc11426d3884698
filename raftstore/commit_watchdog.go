package raftstore

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// idleProbeTicks is how many watchdog ticks pass between an idle leader's probes. Each probe is written to every node's
// disk.
const idleProbeTicks = 10

// runCommitWatchdog checks that the leader can still commit, by committing a barrier when nothing else was committed:
// at every tick while a proposal waits or the disk may be slow, and less often when idle. A leader whose disk hangs would
// keep its followers by heartbeats, so after maxWatchdogMisses it reports the hang on reopen.
//
// Raft also refuses every change while a handover from an earlier term is stuck inside it. Only reopening ends that, so
// the check runs at every tick then too.
func (s *Store) runCommitWatchdog(ctx context.Context, inst *instance, reopen chan<- error) {
	tick := time.NewTicker(s.cfg.WatchInterval)
	defer tick.Stop()

	misses := 0
	last := uint64(0)
	idleTicks := 0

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
			misses, idleTicks = 0, 0
			continue
		}

		idleTicks++
		urgent := misses > 0 || inst.inFlight.Load() > 0 || s.writes.inDoubt() || inst.termRefused.Load()
		if !urgent && idleTicks < idleProbeTicks {
			continue
		}

		err := inst.barrier(ctx, s.cfg.WatchInterval)
		if err == nil || inst.raft.State() != raft.Leader || inst.raft.CommitIndex() != commit {
			misses = 0
			idleTicks = 0
			last = inst.raft.CommitIndex()
			continue
		}

		misses++
		if misses >= maxWatchdogMisses {
			s.log.Error("this leader cannot commit, and steps down", "disk", inst.guard.describeHang(0))
			reopen <- fmt.Errorf("this leader has committed nothing for %v and is stepping down", time.Duration(misses)*2*s.cfg.WatchInterval)
			return
		}
	}
}
