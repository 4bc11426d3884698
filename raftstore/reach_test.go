package raftstore

import (
	"context"
	"fmt"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// blockedCalls lets calls time out if blocked holds their pair of addresses.
type blockedCalls struct {
	Calls
	self    string
	blocked *sync.Map
}

func (c blockedCalls) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	if _, ok := c.blocked.Load([2]string{c.self, addr}); ok {
		<-ctx.Done()
		return nil, apierr.Errorf(apierr.Unavailable, "no answer")
	}
	return c.Calls.Send(ctx, addr, name, body)
}

// linkCluster is three voters in virtual time, led by the first, whose links can break.
type linkCluster struct {
	stores  []*Store
	blocked sync.Map
	term    uint64 // at the start
}

func newLinkCluster(t *testing.T) *linkCluster {
	c := new(linkCluster)
	stores, stop := newMemoryCluster(t, func(cfg *Config) { cfg.Calls = blockedCalls{cfg.Calls, cfg.LocalAddr, &c.blocked} })
	t.Cleanup(stop)
	promoteAll(t, stores)

	c.stores = stores
	c.term = stores[0].Status().Term
	return c
}

// block keeps one node from opening connections to another.
func (c *linkCluster) block(from, to int) {
	a, b := c.stores[from].cfg, c.stores[to].cfg
	c.blocked.Store([2]string{a.LocalAddr, b.LocalAddr}, true)
	a.hooks.transport().(*raft.InmemTransport).Disconnect(raft.ServerAddress(b.LocalAddr))
}

// mend repairs all links.
func (c *linkCluster) mend() {
	c.blocked.Clear()
	for _, a := range c.stores {
		for _, b := range c.stores {
			a.cfg.hooks.transport().(*raft.InmemTransport).Connect(raft.ServerAddress(b.cfg.LocalAddr), b.cfg.hooks.transport())
		}
	}
}

func (c *linkCluster) wantElections(t *testing.T, want uint64) {
	t.Helper()
	if got := c.stores[1].Status().Term - c.term; got != want {
		t.Errorf("%d elections, want %d", got, want)
	}
}

// wantReplication checks that a change through the given node reaches all within a second.
func (c *linkCluster) wantReplication(t *testing.T, through int) {
	t.Helper()
	id := fmt.Sprint("m", time.Now().Unix())
	if _, err := c.stores[through].Propose(t.Context(), putMember(id, id)); err != nil {
		t.Fatalf("a change through n%d: %v", through, err)
	}

	time.Sleep(time.Second)
	for i, s := range c.stores {
		if !s.State().Members.Has(id) {
			t.Fatalf("n%d lacks the change: %v", i, s.Status())
		}
	}
}

func TestChangesCrossOneBrokenLinkAfterAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLinkCluster(t)
		for leader, blocks := range [][][2]int{{{0, 2}, {2, 0}}, {{1, 0}}, {{1, 2}}} {
			c.mend()
			for _, b := range blocks {
				c.block(b[0], b[1])
			}

			time.Sleep(15 * time.Second)
			c.wantReplication(t, (leader+2)%3)
		}
		c.wantElections(t, 3)
	})
}

func TestFlappingLinksCauseFewElections(t *testing.T) {
	for name, tc := range map[string]struct {
		blocks    [][2]int
		elections uint64
	}{
		"a link of the leader":     {[][2]int{{0, 2}, {2, 0}}, 1},
		"a link of two followers":  {[][2]int{{1, 2}, {2, 1}}, 0},
		"all links of a node":      {[][2]int{{0, 2}, {2, 0}, {1, 2}, {2, 1}}, 0},
		"a node that cannot call":  {[][2]int{{2, 0}, {2, 1}}, 0},
		"a node that nobody calls": {[][2]int{{0, 2}, {1, 2}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newLinkCluster(t)
				for _, period := range []time.Duration{3, 3, 3, 8, 15, 8} {
					for _, b := range tc.blocks {
						c.block(b[0], b[1])
					}
					time.Sleep(period * time.Second)
					c.mend()
					time.Sleep(period * time.Second)
				}
				c.wantElections(t, tc.elections)
			})
		})
	}
}

func TestLinkThatDropsOnlyRaftMovesTheLeadOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLinkCluster(t)
		cutRaftLink(c.stores[0], c.stores[2])
		time.Sleep(20 * time.Second)
		c.wantReplication(t, 2)

		cutRaftLink(c.stores[1], c.stores[2])
		time.Sleep(time.Minute)
		c.wantElections(t, 1)
	})
}

func TestLeaderThatStoppedApplyingHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLinkCluster(t)
		stop := func(i int) {
			c.stores[i].running.Load().fsm.stopped.Store(apierr.Errorf(apierr.Unsupported, "stopped"))
		}

		stop(0)
		time.Sleep(5 * time.Second)
		if _, err := c.stores[1].Propose(t.Context(), putMember("m", "m")); err != nil {
			t.Errorf("a change through a healthy node: %v", err)
		}

		stop(1)
		stop(2)
		time.Sleep(30 * time.Second)
		c.wantElections(t, 1)
	})
}

func TestTimedOutConnectionIsDead(t *testing.T) {
	for err, want := range map[error]bool{
		os.NewSyscallError("write", syscall.ETIMEDOUT):    true,
		fmt.Errorf("decode: read: %v", syscall.ETIMEDOUT): true,
		os.ErrDeadlineExceeded:                            false,
	} {
		if got := isDeadConn(err); got != want {
			t.Errorf("isDeadConn(%q) = %v, want %v", err, got, want)
		}
	}
}
