package raftstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// halt stops nodes, which will start from their states as if they had journals.
func halt(nodes ...*testNode) {
	for _, nd := range nodes {
		nd.cancel()
	}
	for _, nd := range nodes {
		nd.stop()
		nd.cfg.Initial = nd.store.State()
	}
}

// steadyLeader sets timeouts with which a busy machine causes no elections.
func steadyLeader(_ int, c *Config) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = time.Second, time.Second, time.Second
}

// A history is what some nodes do after a start.
type history struct {
	term   uint64 // that they start in
	writes int
}

// play starts stopped nodes and has them go through a history. name makes their changes unique.
func (c *testCluster) play(h history, name string, nodes ...*testNode) {
	for _, nd := range nodes {
		d := must(openDisk(nd.cfg.Dir))
		if err := errors.Join(d.SetUint64([]byte("CurrentTerm"), h.term), d.Close()); err != nil {
			c.t.Fatal(err)
		}
		nd.start()
	}

	leader := c.leader(nodes...)
	for i := range h.writes {
		leader.write(fmt.Sprint(name, i))
	}
	c.awaitConvergence(nodes...)
}

// newFork returns a cluster whose first node is stopped after one history. The others were restored, and have gone
// through another.
func newFork(t *testing.T, lost, kept history) *testCluster {
	c := newCluster(t, 3, steadyLeader)
	c.leader().write("common") // after which all know the voters
	c.awaitConvergence()
	halt(c.nodes...)

	var saved []Config
	for _, nd := range c.nodes {
		cfg := nd.cfg
		cfg.Dir = filepath.Join(t.TempDir(), "snapshot")
		if err := os.CopyFS(cfg.Dir, os.DirFS(nd.cfg.Dir)); err != nil {
			t.Fatal(err)
		}
		saved = append(saved, cfg)
	}

	c.play(lost, "lost", c.nodes...)
	if kept.term == lost.term { // that election may have taken several terms
		kept.term = c.nodes[0].store.Status().Term - 1
	}

	for _, nd := range c.nodes {
		nd.port.Streams().Cut() // so that the leader cannot hand over
	}
	halt(c.nodes...)

	c.nodes[1].cfg, c.nodes[2].cfg = saved[1], saved[2]
	c.play(kept, "kept", c.nodes[1:]...)
	return c
}

// awaitDivergence waits until the node's store has stopped with ErrDiverged.
func (nd *testNode) awaitDivergence() {
	nd.t.Helper()
	eventually(nd.t, "the node to stop", func() bool { return len(nd.done) > 0 })
	if err := <-nd.done; !errors.Is(err, ErrDiverged) {
		nd.t.Errorf("Run returned %v, want %v", err, ErrDiverged)
	}
	nd.done <- nil
}

func TestNodeAheadOfRestoredMajority(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		lost, kept history
		silent     bool // the leader does not answer callLog, so only the cut of the log shows it
	}{
		"shorter log":                 {history{100, 10}, history{200, 1}, false},
		"longer log":                  {history{100, 2}, history{200, 10}, false},
		"same term and a shorter log": {history{100, 10}, history{100, 1}, false},
		"same term and a longer log":  {history{100, 2}, history{100, 10}, false},
		"earlier term":                {history{200, 10}, history{100, 1}, false},
		"earlier term, longer log":    {history{200, 2}, history{100, 10}, false},
		"silent leader, longer log":   {history{100, 2}, history{200, 10}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newFork(t, tc.lost, tc.kept)
			ahead := c.nodes[0]
			if tc.silent {
				for _, nd := range c.nodes[1:] {
					nd.port.Register(callLog.Spec, nil)
				}
			}

			ahead.start()
			ahead.awaitDivergence()
			halt(ahead)

			empty := t.TempDir()
			if err := CopyVotes(ahead.cfg.Dir, empty); err != nil {
				t.Fatal(err)
			}

			ahead.cfg.Dir, ahead.cfg.Initial, ahead.cfg.Bootstrap = empty, nil, nil
			ahead.start()
			c.awaitConvergence()
			if s := ahead.store.State(); s.Members.Has("lost0") || !s.Members.Has("kept0") {
				t.Error("the cluster does not have the majority's history")
			}
			if term := ahead.store.Status().Term; term <= tc.lost.term {
				t.Errorf("the node is in term %d, want one after %d, in which it may have voted", term, tc.lost.term)
			}
		})
	}
}

// If the node with the newest data wins before the others have changed anything, they skip none of its entries.
func TestRestoredNodesFollowTheNewest(t *testing.T) {
	t.Parallel()
	c := newFork(t, history{200, 5}, history{100, 0})
	leader := c.leader(c.nodes[1:]...)
	follower := c.nodes[1]
	if follower == leader {
		follower = c.nodes[2]
	}

	if err := leader.store.running.Load().barrier(t.Context(), testTimeout); err != nil {
		t.Fatal(err)
	}

	committed := leader.store.Status().Commit
	eventually(t, "the follower to apply the barrier", func() bool { return follower.store.Status().Applied >= committed })
	leader.port.Streams().Cut() // so that it cannot hand over
	halt(leader)

	c.nodes[0].start()
	c.awaitConvergence(c.nodes[0], follower)
	if len(follower.done) > 0 {
		t.Error("the follower has stopped, although it had applied no other change")
	}
}

func TestLaggingNodeHasNotDiverged(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, func(_ int, c *Config) { c.TrailingLogs = 1 })
	nd := c.followers()[0]
	for _, compact := range []bool{false, true} {
		stopped := nd.store.running.Load()
		halt(nd)
		others := c.without(nd)
		for i := range 3 {
			c.leader(others...).write(fmt.Sprintf("m%v%d", compact, i))
		}

		for _, other := range others {
			if compact {
				_ = other.store.running.Load().raft.Snapshot().Error() // a follower may have nothing new
			}
		}

		applied := stopped.fsm.last.Load()
		c.leader(others...).store.TransferLeadership()
		nd.start()

		eventually(t, "the leader to agree", func() bool {
			inst := nd.store.running.Load()
			return inst != nil && inst.currentLeadership().id != "" &&
				nd.store.compareWith(t.Context(), inst, inst.currentLeadership(), applied)
		})
		c.awaitConvergence()
	}
}

// without returns the other nodes.
func (c *testCluster) without(nd *testNode) []*testNode {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(other *testNode) bool { return other == nd })
}

// Only a leader describes its log, and to a caller with a later term only if it can still commit.
func TestOnlyCurrentLeaderIsProof(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, func(i int, cfg *Config) {
		steadyLeader(i, cfg)
		cfg.WatchInterval = 5 * time.Second // it also limits the leader's commit, which a busy machine delays
	})
	leader, followers := c.leader(), c.followers()
	ask := func(nd *testNode, term uint64) (logReport, error) {
		return nd.store.handleLog(context.Background(), "", logQuery{term, leader.store.State().Index})
	}

	if _, err := ask(followers[0], 0); apierr.KindOf(err) != apierr.NotLeader {
		t.Errorf("a follower returned the error %v, want a refusal", err)
	}
	if r, err := ask(leader, 1000); err != nil || r.Sum == nil {
		t.Errorf("the leader returned %v and the error %v, want a checksum", r, err)
	}

	if err := leader.store.running.Load().raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	if r, err := ask(leader, 0); err != nil || r.Sum != nil {
		t.Errorf("after a raft snapshot, the leader returned %v and the error %v, want no checksum", r, err)
	}

	halt(followers...)
	if _, err := ask(leader, 1000); apierr.KindOf(err) != apierr.NotLeader {
		t.Errorf("a leader without a majority returned the error %v, want a refusal", err)
	}
}

// An entry below a raft snapshot may never have been committed, so it counts only if it matches the state.
func TestEntryBelowSnapshotMustMatchState(t *testing.T) {
	log, snaps := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	entry := must(change.NewEntry(putMember("r", "m")))
	if err := log.StoreLog(&raft.Log{Index: 5, Term: 1, Data: entry.Stamped(42)}); err != nil {
		t.Fatal(err)
	}

	for _, tc := range []struct {
		snapshot, index uint64
		clock           int64
		known           bool
	}{{4, 5, 43, true}, {9, 5, 42, true}, {9, 5, 43, false}, {4, 6, 42, false}} {
		must(snaps.Create(1, tc.snapshot, 1, raft.Configuration{}, 0, nil))
		s := policy.NewState()
		s.Index, s.Clock = tc.index, tc.clock

		if got := findApplied(log, snaps, s); (got.sum != nil) != tc.known {
			t.Errorf("%+v: got the checksum %x", tc, got.sum)
		}
	}
}

// The only voter is restored, and leads in the same term again, before its nonvoter has missed it.
func TestRestoredLeaderInTheSameTerm(t *testing.T) {
	t.Parallel()
	for name, kept := range map[string]int{"shorter log": 1, "longer log": 10} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 1, steadyLeader)
			voter, edge := c.nodes[0], c.addNonvoter()
			voter.write("common")
			c.awaitConvergence()
			halt(c.nodes...)

			saved := voter.cfg
			saved.Dir = filepath.Join(t.TempDir(), "snapshot")
			if err := os.CopyFS(saved.Dir, os.DirFS(voter.cfg.Dir)); err != nil {
				t.Fatal(err)
			}

			// Until the edge has compared itself with this leader, it would ask the next one only about "common".
			var compared atomic.Bool
			c.play(history{100, 0}, "lost", voter)
			store := voter.store
			peer.Handle(voter.port, callLog, func(ctx context.Context, from string, q logQuery) (logReport, error) {
				report, err := store.handleLog(ctx, from, q)
				compared.CompareAndSwap(false, err == nil)
				return report, err
			})

			edge.cfg.HeartbeatTimeout, edge.cfg.ElectionTimeout = time.Hour, time.Hour
			edge.start()
			eventually(t, "the edge to compare its log", compared.Load)

			for i := range 5 {
				voter.write(fmt.Sprint("lost", i))
			}
			c.awaitConvergence()
			term := voter.store.Status().Term

			halt(voter)

			voter.cfg = saved
			c.play(history{term - 1, kept}, "kept", voter)
			if got := voter.store.Status().Term; got != term {
				t.Fatalf("the restored voter leads in term %d, want %d", got, term)
			}
			edge.awaitDivergence()
		})
	}
}
