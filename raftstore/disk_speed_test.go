package raftstore

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// delayedDisk takes some milliseconds for each write to the log.
type delayedDisk struct {
	disk
	millis *atomic.Int64
}

func (d delayedDisk) StoreLogs(logs []*raft.Log) error {
	time.Sleep(time.Duration(d.millis.Load()) * time.Millisecond)
	return d.disk.StoreLogs(logs)
}

func TestLeaderOnSlowDiskStepsAside(t *testing.T) {
	for name, c := range map[string]struct {
		millis       [3]int64
		alarm, moves bool
	}{
		"the leader's disk":  {[3]int64{1000, 5, 5}, true, true},
		"a modest disk":      {[3]int64{200, 5, 5}, false, false},
		"a follower's disk":  {[3]int64{5, 1000, 5}, false, false},
		"all disks":          {[3]int64{1000, 1000, 1000}, true, false},
		"hardly faster":      {[3]int64{600, 400, 400}, true, false},
		"no faster majority": {[3]int64{1000, 1000, 5}, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var delays []*atomic.Int64
			stores, stop := newMemoryCluster(t, func(cfg *Config) {
				open, delay := cfg.hooks.disk, new(atomic.Int64)
				delays = append(delays, delay)
				cfg.hooks.disk = func(d disk) disk { return delayedDisk{open(d), delay} }
			})
			defer stop()
			promoteAll(t, stores)

			for i, delay := range delays {
				delay.Store(c.millis[i])
			}
			time.Sleep(45 * time.Second)
			if alarm, moved := stores[0].SlowDisk() > 0, stores[2].Status().Leader != "n0"; alarm != c.alarm || moved != c.moves {
				t.Errorf("%s: alarm %v, handover %v; want %v and %v", name, alarm, moved, c.alarm, c.moves)
			}

			for _, delay := range delays {
				delay.Store(0)
			}
			time.Sleep(30 * time.Second)
			if d := stores[0].SlowDisk(); d != 0 {
				t.Errorf("%s: SlowDisk() = %v after the repair, want 0", name, d)
			}
		})
	}
}

func TestShortRunOfSlowWritesIsNoSlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m diskMeter
		for _, millis := range []time.Duration{1, 1, 1, 9000, 1, 600, 600, 600, 600, 1} {
			began := time.Now()
			time.Sleep(millis * time.Millisecond)
			m.record(began)
			if m.speed().isSlow() {
				t.Fatalf("the disk is slow after %v", m.took)
			}
		}
	})
}
