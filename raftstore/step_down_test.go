package raftstore

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// lossyCalls delays every other call to or from one node, as retransmissions do.
type lossyCalls struct {
	Calls
	self  string
	lossy *atomic.Value // that node's address
	count atomic.Int64
}

func (c *lossyCalls) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	if lossy := c.lossy.Load(); (lossy == addr || lossy == c.self) && c.count.Add(1)%4 < 2 {
		time.Sleep(2 * retransmitDelay)
	}
	return c.Calls.Send(ctx, addr, name, body)
}

// newLossyCluster starts three voters in virtual time, with n0 as the leader. lossy selects the node with bad links.
func newLossyCluster(t *testing.T) (stores []*Store, lossy *atomic.Value) {
	lossy = new(atomic.Value)
	stores, stop := newMemoryCluster(t, func(c *Config) { c.Calls = &lossyCalls{Calls: c.Calls, self: c.LocalAddr, lossy: lossy} })
	t.Cleanup(stop)
	promoteAll(t, stores)
	return stores, lossy
}

// promoteAll makes all stores of a memory cluster voters, and lets them measure their links.
func promoteAll(t *testing.T, stores []*Store) {
	for _, s := range stores[1:] {
		eventually(t, "a new voter", func() bool { return stores[0].AddVoter(t.Context(), s.cfg.ServerID, s.cfg.LocalAddr) == nil })
	}
	time.Sleep(linkWindow * linkInterval)
}

func TestLeaderOnBadLinksStepsAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, lossy := newLossyCluster(t)
		leaderAfter := func(d time.Duration) string {
			time.Sleep(d)
			return stores[1].Status().LeaderAddr
		}

		lossy.Store("node2")
		if got := leaderAfter(time.Minute); got != "node0" {
			t.Fatalf("one lossy follower moved the lead to %q", got)
		}

		lossy.Store("node0")
		second := leaderAfter(20 * time.Second)
		if second == "node0" || second == "" {
			t.Fatalf("the leader is %q", second)
		}

		lossy.Store(second)
		if got := leaderAfter(stepAsidePause - 30*time.Second); got != second {
			t.Errorf("the lead moved again within five minutes, to %q", got)
		}
		if got := leaderAfter(time.Minute); got == second {
			t.Errorf("%s still leads after five minutes", got)
		}
	})
}

func TestFailedHandoverIsNotRepeatedToAStalledVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, lossy := newLossyCluster(t)
		leader := stores[0]
		lossy.Store("node0")

		var first successor
		eventually(t, "a better leader", func() (ok bool) {
			synctest.Wait() // a report that is due at this instant would change the choice between the calls below
			first, ok = leader.betterLeader(nil)
			return ok
		})

		earlier := time.Now().Add(-time.Minute)
		for _, c := range []struct {
			what   string
			failed failedHandover
			again  bool
		}{
			{"it lacks an entry", failedHandover{earlier, first.progress.Last + 1}, false},
			{"it has not reported since", failedHandover{time.Now(), first.progress.Last}, false},
			{"it has recovered", failedHandover{earlier, first.progress.Last}, true},
		} {
			next, ok := leader.betterLeader(map[string]failedHandover{first.ID: c.failed})
			if !ok || (next.ID == first.ID) != c.again {
				t.Errorf("%s: after a failure with %s, the choice is %q", c.what, first.ID, next.ID)
			}
		}
	})
}

func TestSwitchoversAndImportsKeepTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, lossy := newLossyCluster(t)
		leader := stores[0]
		usual := leader.State()
		switching := usual.Clone()
		switching.Handovers.Set("db", policy.Handover{Phase: policy.HandoverSwitching})
		staging := usual.Clone()
		staging.Staged.Set("zone", policy.StagedWrite{Clock: leader.Clock() + int64(time.Hour)})

		lossy.Store("node0")
		for _, state := range []*policy.State{staging, switching} {
			leader.holder.state.Store(state)
			time.Sleep(time.Minute)
			if role := leader.Status().Role; role != "leader" {
				t.Fatalf("it became a %s", role)
			}
		}

		if _, err := stores[1].StepDown(t.Context(), "n0", ""); apierr.KindOf(err) != apierr.Conflict {
			t.Errorf("a step-down during a switchover: %v", err)
		}
	})
}

func TestStepDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, lossy := newLossyCluster(t)
		lossy.Store("node1")
		time.Sleep(linkWindow * linkInterval)

		for _, c := range []struct{ what, from, to, want string }{
			{"the best links", "n0", "", "n2"},
			{"a retry", "n0", "", "n2"},
			{"a named node", "n2", "n0", "n0"},
			{"the leader itself", "n0", "n0", "n0"},
		} {
			if got, err := stores[1].StepDown(t.Context(), c.from, c.to); got != c.want || err != nil {
				t.Fatalf("%s: StepDown() = %q, %v; want %q", c.what, got, err, c.want)
			}
		}

		if _, err := stores[1].StepDown(t.Context(), "n0", "n9"); apierr.KindOf(err) != apierr.Conflict {
			t.Errorf("no voter: %v", err)
		}
	})
}

func TestRekeyExcusesLateCallsBriefly(t *testing.T) {
	const start = int64(time.Hour)
	s := policy.NewState()
	if reconnecting(s, start) {
		t.Error("late calls are excused without a rekey")
	}

	s.Cluster.Rekey = &policy.Rekey{Step: policy.RekeyMembers, StartedAt: start}
	if !reconnecting(s, start+int64(linkWindow*linkInterval)) {
		t.Error("late calls count at the start of a rekey")
	}
	if reconnecting(s, start+int64(time.Minute)) {
		t.Error("a stalled rekey keeps a leader with bad links")
	}
}
