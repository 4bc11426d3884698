package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// whichever disk operation fails, on the leader or a follower, the process survives and the other nodes
// continue. The node reports the problem, keeps its state, and recovers when the disk does.
func TestDiskFailures(t *testing.T) {
	t.Parallel()
	for _, op := range []string{"StoreLogs", "Set", "GetLog"} {
		for _, role := range []string{"leader", "follower"} {
			t.Run(op+" on the "+role, func(t *testing.T) {
				t.Parallel()
				testDiskFailure(t, op, role)
			})
		}
	}
}

func testDiskFailure(t *testing.T, op, role string) {
	c := newCluster(t, 3)
	faulty := c.leader()
	if role == "follower" {
		faulty = c.followers()[0]
	}

	var rest []*testNode
	for _, nd := range c.nodes {
		if nd != faulty {
			rest = append(rest, nd)
		}
	}

	rest[0].write("before")
	c.awaitConvergence()
	faulty.faults.set(failOps(op))

	if op == "Set" { // Set is called when the term changes, so force an election
		old := c.leader()
		old.port.Streams().Cut()
		if faulty == old {
			c.leader(rest...)
			old.port.Streams().Mend()
		} else {
			defer old.port.Streams().Mend()
		}
	}

	n := 0
	eventually(t, "the disk's failure to be met", func() bool {
		if op != "Set" {
			_, _ = faulty.store.Propose(t.Context(), putMember(fmt.Sprintf("r%d", n), fmt.Sprintf("x%d", n)))
			n++
		}
		return strings.Contains(faulty.store.Status().Problem, "input/output error")
	})

	if !faulty.store.State().Members.Has("before") {
		t.Error("the state is gone with the disk")
	}

	for _, nd := range rest {
		nd.port.Streams().Mend()
	}

	if op != "GetLog" { // a node that cannot read its log may be elected again, and lead from the log's cache
		c.leader(rest...)
	}
	rest[0].write("meanwhile")
	if _, err := faulty.store.Propose(t.Context(), putMember("sick", "sick")); err != nil && apierr.KindOf(err) != apierr.Unavailable {
		t.Errorf("a write at the sick node: %v", err) // it may follow briefly, until it must store something
	}

	faulty.faults.set(nil)
	eventually(t, "the node to be well", func() bool { return faulty.store.Status().Problem == "" && faulty.store.Status().Leader != "" })
	faulty.write("after")
	c.awaitConvergence()
}

// hangOp returns a fault function that blocks an operation until release is called, and a channel that is signaled when
// it blocks.
func hangOp(op string) (fault func(string) error, entered chan struct{}, release func()) {
	entered, open := make(chan struct{}, 1024), make(chan struct{})
	var once sync.Once
	return func(o string) error {
		if o == op {
			select {
			case entered <- struct{}{}:
			default:
			}
			<-open
		}
		return nil
	}, entered, func() { once.Do(func() { close(open) }) }
}

// a leader whose disk hangs steps down, the others elect a new one, and it recovers with the disk.
func TestHangingDiskOfLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	faulty := c.leader()
	rest := c.followers()
	rest[0].write("before")
	fault, entered, release := hangOp("StoreLogs")
	defer release()

	faulty.faults.set(fault)
	result := make(chan error, 1)
	go func() {
		_, err := faulty.store.Propose(t.Context(), putMember("hung", "hung"))
		result <- err
	}()
	<-entered

	next := c.leader(rest...)
	if next == faulty {
		t.Fatal("the leader with a hanging disk still leads")
	}

	rest[1].write("meanwhile")
	if err := <-result; apierr.KindOf(err) != apierr.Unavailable || !strings.Contains(err.Error(), `"hung"`) {
		t.Errorf("the write that hung: %v; want an unknown outcome that names its request", err)
	}

	eventually(t, "the sick node to say so", func() bool { return strings.Contains(faulty.store.Status().Problem, "hang") })
	if problem := faulty.store.Status().Problem; strings.Count(problem, "the disk hangs") != 1 {
		t.Errorf("Problem = %q, want the hang in it once", problem)
	}
	if !faulty.store.State().Members.Has("before") {
		t.Error("the state is gone with the disk")
	}

	faulty.faults.set(nil)
	release()
	eventually(t, "the node to be well", func() bool { return faulty.store.Status().Problem == "" && faulty.store.Status().Leader != "" })
	faulty.write("hung2")
	if _, err := faulty.store.Propose(t.Context(), putMember("hung", "hung")); err != nil {
		t.Errorf("retrying the request whose outcome was unknown: %v", err)
	}
	c.awaitConvergence()
}

// A node whose disk hangs forever still stops in bounded time, and Run returns the reason.
func TestStopWithHangingDisk(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	nd := c.nodes[0]
	fault, entered, release := hangOp("StoreLogs")
	defer release()

	nd.faults.set(fault)
	go nd.store.Propose(t.Context(), putMember("r", "x"))
	<-entered
	nd.cancel()
	if err := <-nd.done; !errors.Is(err, errDiskHung) {
		t.Errorf("Run ended with %v", err)
	}

	release()
	<-nd.portEnd
	nd.cancel = nil
}

// If the log cannot be opened, the store retries until it can.
func TestOpenIsRetried(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	nd := c.nodes[0]
	nd.write("a")
	nd.stop()
	nd.faults.set(failOps("LastIndex"))
	nd.cfg.Initial = nd.store.State()
	nd.start()
	eventually(t, "the failure to be reported", func() bool { return strings.Contains(nd.store.Status().Problem, "input/output") })

	if _, err := nd.store.Propose(t.Context(), putMember("r", "x")); apierr.KindOf(err) != apierr.Unavailable || !strings.Contains(err.Error(), "input/output") {
		t.Errorf("a write while Raft is down: %v", err)
	}
	if !nd.store.State().Members.Has("a") {
		t.Error("the state is gone with the disk")
	}

	nd.faults.set(nil)
	nd.write("b")
}

// If the newest raft snapshot is damaged, Raft falls back to the previous one. If all are, the node creates one from
// its journal. If the whole log is damaged, the node reports that and keeps serving.
func TestDamagedFiles(t *testing.T) {
	c := newCluster(t, 1, func(_ int, cfg *Config) {
		cfg.SnapshotInterval = 20 * time.Millisecond
		cfg.SnapshotThreshold = 8
		cfg.TrailingLogs = 100
	})
	nd := c.nodes[0]
	snaps := func() []string {
		dirs, _ := filepath.Glob(filepath.Join(nd.cfg.Dir, "snapshots", "*-*-*[0-9]"))
		return dirs
	}

	// The writes are fewer than TrailingLogs, so that the log still reaches back to the older raft snapshot.
	for round := range 2 {
		for i := range nd.cfg.SnapshotThreshold {
			nd.write(fmt.Sprintf("m%d-%d", round, i))
		}
		eventually(t, "another raft snapshot", func() bool { return len(snaps()) > round })
	}
	nd.write("last")
	nd.stop()
	damage := func(path string) {
		if err := os.WriteFile(path, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	newest := ""
	for _, d := range snaps() {
		if newest == "" || snapshotIndex(d) > snapshotIndex(newest) {
			newest = d
		}
	}
	damage(filepath.Join(newest, "state.bin"))
	nd.start()
	eventually(t, "the node to be back from the older raft snapshot", func() bool { return nd.store.State().Members.Has("last") })

	nd.stop()
	nd.cfg.Initial = nd.store.State()
	for _, d := range snaps() {
		damage(filepath.Join(d, "state.bin"))
	}
	nd.start()
	nd.write("after")
	if !nd.store.State().Members.Has("last") {
		t.Error("the journal's state is gone")
	}
	nd.stop()
	nd.cfg.Initial = nd.store.State()
	damage(filepath.Join(nd.cfg.Dir, "raft.db"))
	nd.start()
	eventually(t, "the damage to be reported", func() bool {
		return strings.Contains(nd.store.Status().Problem, "raft.db") || strings.Contains(nd.store.Status().Problem, "log in")
	})
}

// snapshotIndex returns the log index in the name of a raft snapshot's directory.
func snapshotIndex(dir string) int {
	var term, i, ms int
	_, _ = fmt.Sscanf(filepath.Base(dir), "%d-%d-%d", &term, &i, &ms)
	return i
}

// A raft snapshot that failed to save is retried soon, not at the next regular interval.
func TestFailedSnapshotIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stores, stop := newMemoryCluster(t, func(c *Config) { c.SnapshotInterval = 24 * time.Hour })
		defer stop()

		s := stores[0]
		for s.State().Cluster.ID == "" {
			time.Sleep(10 * time.Millisecond)
		}

		dir := filepath.Join(s.cfg.Dir, "snapshots")
		if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		if err := s.running.Load().raft.Snapshot().Error(); err == nil {
			t.Fatal("there is a raft snapshot, and nowhere to keep it")
		}

		time.Sleep(time.Minute)
		if err := errors.Join(os.Remove(dir), os.Mkdir(dir, 0o700)); err != nil {
			t.Fatal(err)
		}

		time.Sleep(2 * snapshotRetry)
		if list, err := os.ReadDir(dir); err != nil || len(list) != 1 {
			t.Errorf("%v later there are %d raft snapshots, %v", 2*snapshotRetry, len(list), err)
		}
	})
}
