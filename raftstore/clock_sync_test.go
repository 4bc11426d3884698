package raftstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// fakeClocks simulates the clocks of a machine that a test can reboot, advance and set wrong.
type fakeClocks struct {
	elapsed   atomic.Int64 // simulated elapsed time, in nanoseconds
	wallError atomic.Int64 // the wall clock's error
	boots     atomic.Int64
	unsynced  atomic.Bool
}

func (m *fakeClocks) clocks() func() ClockReading {
	real := newClockReader()
	return func() ClockReading {
		now := real()
		passed := m.elapsed.Load()
		return ClockReading{
			Wall: now.Wall + passed + m.wallError.Load(), Mono: now.Mono + time.Duration(passed),
			Boot: fmt.Sprint(m.boots.Load()), Up: now.Mono + time.Duration(passed), Unsynced: m.unsynced.Load(),
		}
	}
}

// newFakeClocks returns clocks for n nodes, and the option for newCluster that installs them.
func newFakeClocks(n int) ([]*fakeClocks, func(i int, c *Config)) {
	list := make([]*fakeClocks, n)
	for i := range list {
		list[i] = new(fakeClocks)
	}
	return list, func(i int, c *Config) { c.Clocks = list[i].clocks() }
}

// clockAdvance returns how far the State clock advances while do runs.
func (nd *testNode) clockAdvance(request string, do func()) time.Duration {
	nd.t.Helper()
	nd.write(request + "-before")
	before := nd.store.State().Clock
	do()
	nd.write(request + "-after")
	return time.Duration(nd.store.State().Clock - before)
}

// roughlyEqual reports whether got is want plus at most the time that a test takes.
func roughlyEqual(got, want time.Duration) bool { return got >= want && got < want+10*time.Minute }

// A cluster that was off for a night counts that time, and one wrong wall clock does not end drains early.
func TestClusterDowntimeIsCounted(t *testing.T) {
	for name, c := range map[string]struct{ set, want time.Duration }{
		"leader right":        {0, 10 * time.Hour},
		"leader 3 h ahead":    {3 * time.Hour, 10 * time.Hour},
		"leader 3 h behind":   {-3 * time.Hour, 7 * time.Hour},
		"leader a day behind": {-24 * time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			list, clocks := newFakeClocks(3)
			cl := newCluster(t, 3, clocks)
			first, rest := cl.leader(), cl.followers()

			got := first.clockAdvance("night", func() {
				for _, nd := range append(rest, first) { // the leader stops last, so it has the whole log
					if err := nd.store.SyncClock(t.Context()); err != nil {
						t.Fatal(err)
					}
					nd.stop()
				}

				for _, m := range list {
					m.elapsed.Add(int64(10 * time.Hour))
					m.boots.Add(1)
					m.unsynced.Store(true) // matters only for a single node
				}

				list[slices.Index(cl.nodes, first)].wallError.Store(int64(c.set))
				first.cfg.ElectionTimeout = testTimeout / 10 // so that it waits for clock reports on a slow machine
				for _, nd := range rest {                    // the others wait for it to lead
					nd.cfg.HeartbeatTimeout, nd.cfg.ElectionTimeout = testTimeout, testTimeout
					nd.start()
				}

				first.start()
				if cl.leader() != first {
					t.Fatal("another one leads")
				}
			})
			if !roughlyEqual(got, c.want) {
				t.Errorf("the State clock went on by %v, want %v", got, c.want)
			}
		})
	}
}

// delayedClocks answers clock queries after the delay that each address spells.
type delayedClocks struct{ Calls }

func (delayedClocks) Send(ctx context.Context, addr, _ string, _ []byte) ([]byte, error) {
	select {
	case <-time.After(must(time.ParseDuration(addr))):
		return json.Marshal(ClockReport{Wall: 1})
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestLeaderWaitsForASecondClock(t *testing.T) {
	for _, c := range []struct {
		first, second string
		want          int
	}{
		{"100ms", "900ms", 2},
		{"100ms", "2s", 1},
		{"2s", "2500ms", 1},
		{"1h", "1h", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &Store{cfg: Config{ServerID: "a", Calls: delayedClocks{}}.withDefaults()}
			reports := s.queryClocks(t.Context(), []Server{{ID: "a"}, {ID: "b", Addr: c.first}, {ID: "c", Addr: c.second}})

			reports = slices.DeleteFunc(reports, func(r ClockReport) bool { return r.Wall == 0 })
			if len(reports) != c.want {
				t.Errorf("with replies after %s and %s, got %d reports, want %d", c.first, c.second, len(reports), c.want)
			}
		})
	}
}

// A restarted node with a wrong wall clock becomes the leader, and continues the clock of the nodes that kept running.
func TestRestartedLeaderKeepsClusterClock(t *testing.T) {
	list, clocks := newFakeClocks(2)
	c := newCluster(t, 2, clocks)
	got := c.nodes[0].clockAdvance("restart", func() {
		nd := c.nodes[1]
		nd.stop()
		list[1].wallError.Store(int64(3 * time.Hour))
		for _, m := range list {
			m.elapsed.Add(int64(time.Hour))
		}

		list[1].boots.Add(1)
		nd.start()
		eventually(t, "the restarted node to lead", func() bool {
			old := c.leader()
			return old == nd || (old.store.running.Load().raft.LeadershipTransfer().Error() == nil && c.leader() == nd)
		})
	})
	if !roughlyEqual(got, time.Hour) {
		t.Errorf("the State clock went on by %v in an hour", got)
	}
}

// A follower synchronizes with its leader, and its checkpoint survives a restart.
func TestFollowersSyncTheirClock(t *testing.T) {
	c := newCluster(t, 2)
	nd := c.followers()[0]
	if nd.store.holder.timekeeper.Report(nd.store.holder.clocks()).InStep {
		t.Fatal("it has not asked yet")
	}

	eventually(t, "the follower is in step", func() bool {
		if err := nd.store.SyncClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		return nd.store.holder.timekeeper.Report(nd.store.holder.clocks()).InStep
	})

	nd.stop()
	nd.start()
	if BootID() == "" {
		t.Skip("this machine does not say whether it was off")
	}
	eventually(t, "the follower is in step at once", func() bool { return nd.store.holder.timekeeper.Report(nd.store.holder.clocks()).InStep })
}

// A single node counts its downtime only if the kernel reports its wall clock as synchronized.
func TestSingleNodeDowntime(t *testing.T) {
	const off = 10 * time.Hour
	for name, c := range map[string]struct {
		boots, unsynced, damaged, changed, later bool // later: the clock becomes synchronized after a while
		want                                     time.Duration
	}{
		"synchronised":                         {boots: true, want: off},
		"not synchronised":                     {boots: true, unsynced: true, want: 0},
		"synchronised later":                   {boots: true, unsynced: true, later: true, want: off},
		"synchronised after somebody's change": {boots: true, unsynced: true, later: true, changed: true, want: 0},
		"the machine was on":                   {unsynced: true, want: off},
		"the machine was on, damaged note":     {unsynced: true, damaged: true, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			list, clocks := newFakeClocks(1)
			nd, m := newCluster(t, 1, clocks).nodes[0], list[0]
			keep := func() {
				t.Helper()
				if err := nd.store.SyncClock(t.Context()); err != nil {
					t.Fatal(err)
				}
			}

			got := nd.clockAdvance("off", func() {
				keep()
				nd.stop()
				m.elapsed.Add(int64(off))
				m.unsynced.Store(c.unsynced)
				if c.boots {
					m.boots.Add(1)
				}

				if c.damaged {
					if err := os.WriteFile(filepath.Join(nd.cfg.Dir, clockFile), []byte("9"), 0o600); err != nil {
						t.Fatal(err)
					}
				}

				nd.start()
				nd.write("first")
				if c.changed {
					secret := change.PutSecret{Name: "s", Sealed: []byte{1}}
					if err := proposeWithRetry(t, nd.store, change.Change{Request: "secret", Actor: "test", Body: secret}); err != nil {
						t.Fatal(err)
					}
				}

				keep()
				if c.later {
					m.unsynced.Store(false)
				}
				keep()
			})
			if !roughlyEqual(got, c.want) {
				t.Errorf("the State clock went on by %v, want %v", got, c.want)
			}
		})
	}
}

// The next process knows the error of the State clock before it has started Raft.
func TestSavedClockAhead(t *testing.T) {
	for _, ahead := range []time.Duration{2 * time.Hour, -2 * time.Hour} {
		list, clocks := newFakeClocks(1)
		list[0].wallError.Store(int64(-ahead))
		store := newCluster(t, 1, clocks).nodes[0].store
		list[0].wallError.Store(0)

		if err := store.SyncClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := SavedClockAhead(store.cfg.Dir); (got - ahead).Abs() > time.Minute {
			t.Errorf("the wall clock was saved as %v ahead, want %v", got, ahead)
		}
	}
}

// The wall clock of a new cluster is corrected by two hours. Later reboots count only the time that the machine was off.
func TestCorrectionIsNoDowntime(t *testing.T) {
	const off = 10 * time.Hour
	list, clocks := newFakeClocks(1)
	m := list[0]
	m.wallError.Store(int64(-2 * time.Hour))
	nd := newCluster(t, 1, clocks).nodes[0]
	m.wallError.Store(0)

	save := func() {
		t.Helper()
		if err := nd.store.SyncClock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	reboot := func(unsynced bool) {
		save()
		nd.stop()
		m.elapsed.Add(int64(off))
		m.boots.Add(1)
		m.unsynced.Store(unsynced)
		nd.start()
		nd.write(fmt.Sprint("boot", m.boots.Load()))
	}

	if got := nd.clockAdvance("once", func() { reboot(false) }); !roughlyEqual(got+time.Second, off) {
		t.Errorf("counted %v, want %v", got, off)
	}

	got := nd.clockAdvance("twice", func() {
		reboot(true)
		reboot(true)
		m.unsynced.Store(false)
		save()
	})
	if !roughlyEqual(got+time.Second, 2*off) {
		t.Errorf("counted %v once the clock was synchronised, want %v", got, 2*off)
	}
}

// The time that a node runs without a leader reaches a recovered cluster, even if the node has rebooted meanwhile.
func TestTimeWithoutALeaderIsKept(t *testing.T) {
	for _, reboots := range []int64{0, 1} {
		list, clocks := newFakeClocks(2)
		nodes := newCluster(t, 2, clocks).nodes
		nd, m := nodes[0], list[0]
		nd.write("first")
		eventually(t, "the node is in step", func() bool {
			return nd.store.SyncClock(t.Context()) == nil && nd.store.holder.timekeeper.Report(nd.store.holder.clocks()).InStep && nd.store.SyncClock(t.Context()) == nil
		})

		before := nd.store.State().Clock
		nodes[1].stop()
		nd.stop()
		m.boots.Add(reboots)
		nd.start()
		eventually(t, "it looks for a leader", func() bool { return nd.store.Status().Role == "candidate" })
		m.elapsed.Add(int64(time.Hour))

		recovered := t.TempDir()
		if err := errors.Join(nd.store.SyncClock(t.Context()), CopyClock(nd.cfg.Dir, recovered)); err != nil {
			t.Fatal(err)
		}
		if mark, err := readCheckpoint(recovered, clockFile); err != nil || !roughlyEqual(time.Duration(mark.Clock-before), time.Hour) {
			t.Errorf("after %d reboots, the clock went on by %v (error %v), want an hour", reboots, time.Duration(mark.Clock-before), err)
		}
	}
}
