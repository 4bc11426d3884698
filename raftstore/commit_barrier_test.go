package raftstore

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// One barrier follows a commit, and an idle cluster then appends no entries.
func TestIdleClusterAppendsNothing(t *testing.T) {
	tier.NotQuick(t)

	synctest.Test(t, func(t *testing.T) {
		stores, stop := newMemoryCluster(t, func(cfg *Config) { cfg.WatchInterval = 24 * time.Hour })
		defer stop()

		leader := stores[0]
		for leader.State().Cluster.ID == "" {
			time.Sleep(10 * time.Millisecond)
		}

		if err := leader.AddVoter(t.Context(), stores[1].cfg.ServerID, stores[1].cfg.LocalAddr); err != nil {
			t.Fatal(err)
		}

		o, err := leader.Propose(t.Context(), putMember("", "a"))
		if err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Second)
		settled := leader.Status()
		if settled.LastLog != o.Index+1 || settled.Commit != settled.LastLog {
			t.Errorf("after the write at %d the log ends at %d, committed %d; want one Barrier more", o.Index, settled.LastLog, settled.Commit)
		}

		time.Sleep(time.Hour)
		if now := leader.Status().LastLog; now != settled.LastLog {
			t.Errorf("in an hour of rest the log grew from %d to %d", settled.LastLog, now)
		}
	})
}

// BenchmarkFollowerLag measures the time from a commit on the leader until a follower has applied it.
func BenchmarkFollowerLag(b *testing.B) {
	for _, noNudge := range []bool{false, true} {
		b.Run(fmt.Sprintf("barrier=%v", !noNudge), func(b *testing.B) {
			c := newCluster(b, 3, func(_ int, cfg *Config) { cfg.hooks.noCommitBarrier = noNudge })
			leader := c.leader()
			follower := c.followers()[0]
			var lag time.Duration
			i := 0
			for b.Loop() {
				i++
				o, err := leader.store.Propose(b.Context(), putMember("", fmt.Sprintf("m%d", i%10)))
				if err != nil {
					b.Fatal(err)
				}

				started := time.Now()
				if err := follower.store.Wait(b.Context(), o.Index); err != nil {
					b.Fatal(err)
				}
				lag += time.Since(started)
			}
			b.ReportMetric(float64(lag.Microseconds())/float64(i)/1000, "ms-lag/op")
		})
	}
}
