package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestNonvoterDoesNotConfirmTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := new(linkCluster)
		stores, stop := newMemoryCluster(t, func(cfg *Config) { cfg.Calls = blockedCalls{cfg.Calls, cfg.LocalAddr, &c.blocked} })
		defer stop()

		c.stores = stores
		promoteAll(t, stores[:2])
		leader, nonvoter := stores[0], stores[2]
		eventually(t, "a nonvoter", func() bool {
			return leader.AddNonvoter(t.Context(), nonvoter.cfg.ServerID, nonvoter.cfg.LocalAddr) == nil
		})
		eventually(t, "the nonvoter's leader", func() bool { return nonvoter.Status().Leader != "" })

		if err := leader.verifyLead(t.Context(), leader.running.Load()); err != nil {
			t.Fatalf("with both voters: %v", err)
		}

		c.block(0, 1)
		if leader.verifyLead(t.Context(), leader.running.Load()) == nil {
			t.Error("the leader is confirmed by a nonvoter alone")
		}
	})
}

func TestIdleEdgeGetsOnlyNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := new(countingPipeline)
		p := &pipeline{AppendPipeline: sent, idlePause: time.Second}
		for i, step := range []struct {
			after   time.Duration
			commit  uint64
			entries int
			want    int
		}{{0, 1, 0, 1}, {0, 1, 0, 1}, {0, 1, 1, 2}, {0, 2, 0, 3}, {time.Second / 2, 2, 0, 3}, {time.Second / 2, 2, 0, 4}} {
			time.Sleep(step.after) // in virtual time
			req := &raft.AppendEntriesRequest{LeaderCommitIndex: step.commit}
			for range step.entries {
				req.Entries = append(req.Entries, new(raft.Log))
			}

			must(p.AppendEntries(req, new(raft.AppendEntriesResponse)))
			if sent.requests != step.want {
				t.Fatalf("after step %d, %d requests were sent, want %d", i, sent.requests, step.want)
			}
		}
	})
}

// countingPipeline counts the requests that it is given.
type countingPipeline struct {
	raft.AppendPipeline
	requests int
}

func (p *countingPipeline) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.requests++
	return nil, nil
}
