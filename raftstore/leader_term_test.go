package raftstore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Duties run on the leader once per term, after all earlier terms are applied, and never concurrently on one node.
func TestLeadRunsDutiesOnTheLeader(t *testing.T) {
	c := newCluster(t, 3)
	type call struct {
		nd   *testNode
		term uint64
	}
	calls := make(chan call, 16)
	ctx, cancel := context.WithCancel(t.Context())
	var group sync.WaitGroup
	for _, nd := range c.nodes {
		var running sync.Mutex
		group.Go(func() {
			if err := nd.store.RunAsLeader(ctx, func(ctx context.Context, term uint64) {
				if !running.TryLock() {
					t.Error("duties run twice at a time")
					return
				}
				defer running.Unlock()
				calls <- call{nd, term}
				<-ctx.Done()
			}); err != nil {
				t.Error(err)
			}
		})
	}

	old := c.leader()
	if first := <-calls; first.nd != old {
		t.Errorf("duties run on %s, the leader is %s", first.nd.cfg.ServerID, old.cfg.ServerID)
	}

	rest := c.followers()
	o := rest[0].write("a")
	old.port.Streams().Cut()

	next := <-calls
	if next.nd == old || !slices.Contains(rest, next.nd) {
		t.Fatalf("the next duties run on %s", next.nd.cfg.ServerID)
	}
	if s := next.nd.store.State(); s.Index < o.Index {
		t.Errorf("duties began at index %d, before the %d of the last term", s.Index, o.Index)
	}

	old.port.Streams().Mend()
	cancel()
	group.Wait()
}

// A planned stop transfers leadership, so the followers never time out.
func TestStopTransfersLeadership(t *testing.T) {
	c := newCluster(t, 3, func(i int, cfg *Config) {
		timeout := 3 * time.Second
		if i > 0 {
			timeout = 2 * testTimeout // so that only a transfer can start an election
		}

		cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaseTimeout = timeout, timeout, timeout
		cfg.WatchInterval = timeout
	})

	old := c.leader()
	rest := c.followers()
	term := rest[0].store.Status().Term
	old.stop()

	next := c.leader(rest...)
	if got := next.store.Status().Term; got != term+1 {
		t.Errorf("leadership went from term %d to %d, not to the next", term, got)
	}
	rest[0].write("a")
}

// leadership changes 200 times in a few virtual minutes, with duties that write in every term. No term gets
// stuck, and no goroutine leaks, which would keep the synctest bubble from ending.
func TestLeadershipFlips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, stop := newMemoryCluster(t)
		defer stop()

		ctx, cancel := context.WithCancel(context.Background())
		for stores[0].State().Cluster.ID == "" {
			time.Sleep(10 * time.Millisecond)
		}

		for _, s := range stores[1:] {
			if err := stores[0].AddVoter(ctx, s.cfg.ServerID, s.cfg.LocalAddr); err != nil {
				t.Fatal(err)
			}
		}

		var group sync.WaitGroup
		var written atomic.Int64
		for _, s := range stores {
			group.Go(func() {
				_ = s.RunAsLeader(ctx, func(ctx context.Context, term uint64) {
					if _, err := s.Propose(ctx, putMember(fmt.Sprintf("t%d", term), fmt.Sprintf("t%d", term))); err == nil {
						written.Add(1)
					}
					<-ctx.Done()
				})
			})
		}

		flips, lastTerm := 0, uint64(0)
		for deadline := time.Now().Add(20 * time.Minute); flips < 200; {
			if time.Now().After(deadline) {
				t.Fatalf("stuck after %d flips", flips)
			}

			for _, s := range stores {
				inst, r := s.running.Load(), s.leaderTerm.Load()
				if inst == nil || r == nil || r.term == lastTerm {
					continue
				}

				lastTerm = r.term
				flips++
				if flips%3 != 0 { // every third transfer is immediate; the others wait until the term is ready
					select {
					case <-r.ready:
					case <-r.ctx.Done():
					}
				}
				_ = inst.raft.LeadershipTransfer().Error()
			}
			time.Sleep(5 * time.Millisecond)
		}

		if written.Load() < 50 {
			t.Errorf("%d of %d duties could write", written.Load(), flips)
		}

		cancel()
		group.Wait()
	})
}
