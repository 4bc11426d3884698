package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore"
)

// simWorld holds five machines, their network, and the record of the answers that clients received.
type simWorld struct {
	t          *testing.T
	dir        string
	net        *simNet
	compacts   bool // nodes take raft snapshots often, and truncate the log
	machines   []*simMachine
	ledger     *simLedger
	ids        atomic.Int64 // counts the IDs given to nodes
	violations atomic.Int64
}

func newSimWorld(t *testing.T, seed uint64, log *slog.Logger) *simWorld {
	w := &simWorld{t: t, dir: simDir(t), net: newSimNet(seed)}
	w.ledger = newSimLedger(w)
	for i := range 5 {
		name := fmt.Sprintf("ns%d", i+1)
		m := &simMachine{w: w, name: name, log: log.With("machine", name)}
		m.wipe()
		w.machines = append(w.machines, m)
		w.net.addrs = append(w.net.addrs, name)
	}
	return w
}

// simDir returns a temporary directory, in memory if possible.
func simDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "meridian-sim-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// violation reports a violated guarantee. Only the first three are shown, and the first matters most.
func (w *simWorld) violation(format string, args ...any) {
	if w.violations.Add(1) <= 3 {
		w.t.Errorf("at %v, an invariant is violated: %s", simNow(), fmt.Sprintf(format, args...))
	}
}

// simNow returns the time since the start of the synctest bubble.
func simNow() time.Duration { return time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) }

func simSleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// simCheck panics on an error, which can only be a bug in the simulation.
func simCheck(err error) {
	if err != nil {
		panic(err)
	}
}

// simMachine has a disk, a wall clock and a name, which is also its address. It runs a node or is off.
type simMachine struct {
	w      *simWorld
	name   string
	log    *slog.Logger
	dir    string
	disks  int          // how many disks it has had
	harmed bool         // its disk has lost data
	ahead  atomic.Int64 // offset of its wall clock
	node   atomic.Pointer[simNode]
	killed []*simNode
}

// clocks reads the machine's clocks. The machine never reboots, whatever happens to its nodes.
func (m *simMachine) clocks() raftstore.ClockReading {
	now := simNow()
	return raftstore.ClockReading{Wall: time.Now().UnixNano() + m.ahead.Load(), Mono: now, Boot: m.name, Up: now}
}

// wipe gives a machine that is off an empty disk.
func (m *simMachine) wipe() {
	m.disks++
	m.dir = filepath.Join(m.w.dir, fmt.Sprint(m.name, "-", m.disks))
	simCheck(os.Mkdir(m.dir, 0o700))
}

// deleteRaftDir deletes Raft's directory on a machine that is off.
func (m *simMachine) deleteRaftDir() { simCheck(os.RemoveAll(filepath.Join(m.dir, datadir.RaftDir))) }

func (m *simMachine) start(found bool) { m.node.Store(m.run(found)) }

// kill stops the node like kill -9, between two writes to its disk. Its goroutines run briefly on a copy of the disk
// that is never read again.
func (m *simMachine) kill() {
	n := m.node.Swap(nil)
	if n == nil {
		return
	}

	synctest.Wait()
	old := m.dir
	m.wipe()
	simCheck(os.CopyFS(m.dir, os.DirFS(old)))
	n.port.close()
	n.cancel()
	m.killed = append(m.killed, n)
}

// stop shuts the node down gracefully.
func (m *simMachine) stop() {
	if n := m.node.Swap(nil); n != nil {
		n.cancel()
		<-n.ended
	}
}

// running returns the nodes that are running and have joined.
func (w *simWorld) running() (list []*simNode) {
	for _, m := range w.machines {
		if n := m.node.Load(); n != nil && n.store.Load() != nil {
			list = append(list, n)
		}
	}
	return list
}

// checkHealthy returns nil if all five nodes vote and serve the same state, and otherwise the reason.
func (w *simWorld) checkHealthy() error {
	nodes := w.running()
	if len(nodes) < len(w.machines) {
		return fmt.Errorf("%d nodes run", len(nodes))
	}

	want := nodes[0].state().Index
	for _, n := range nodes {
		st := n.store.Load().Status()
		voters := 0
		for _, s := range st.Servers {
			if s.Voter {
				voters++
			}
		}

		if st.Problem != "" || voters != len(nodes) || len(st.Servers) != voters || n.state().Index != want || n.servedIndex() != want {
			return fmt.Errorf("%s is at %d and answers by %d, %s is at %d; %d of %d vote, and the leader is %q; %s",
				n.m.name, n.state().Index, n.servedIndex(), nodes[0].m.name, want, voters, len(st.Servers), st.Leader, st.Problem)
		}
	}

	return nil
}

// repair repairs the network and the machines as an operator would, until the cluster is healthy.
func (w *simWorld) repair() error {
	w.net.setLinks(func(string, string) bool { return false })
	for _, m := range w.machines {
		m.ahead.Store(0)
	}

	since := map[*simMachine]time.Time{} // when each lost its leader
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		err := w.checkHealthy()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return errors.Join(errors.New("the cluster does not become whole"), err)
		}

		for _, m := range w.machines {
			n := m.node.Load()
			if n == nil {
				m.start(false)
				continue
			}

			store := n.store.Load()
			if store == nil || (store.Status().Leader != "" && !n.removed.Load()) {
				delete(since, m)
				continue
			}
			if since[m].IsZero() {
				since[m] = time.Now()
			}
			if time.Since(since[m]) < 6*time.Second && !n.removed.Load() {
				continue
			}

			problem, _, _ := strings.Cut(store.Status().Problem, "\n")
			if !m.harmed {
				return fmt.Errorf("%s, whose disk was never harmed, has no part in Raft: %s", m.name, problem)
			}

			m.log.Info("this machine joins again", "removed", n.removed.Load(), "problem", problem)
			m.kill()
			if n.removed.Load() {
				m.wipe()
			} else {
				m.deleteRaftDir()
			}

			m.start(false)
			delete(since, m)
		}
	}
}

// close stops all nodes.
func (w *simWorld) close() {
	var all sync.WaitGroup
	for _, m := range w.machines {
		all.Go(func() {
			m.stop()
			for _, n := range m.killed {
				<-n.ended
			}
		})
	}
	all.Wait()
}
