package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// simNode is one run of a node without DNS, API, probes or certificates, and with a simplified join. The code that
// decides which state it serves is the product's.
type simNode struct {
	data    *datadir.Dir
	journal *datadir.Journal
	log     *slog.Logger
	m       *simMachine
	dir, id string
	port    *simPort
	least   uint64 // the lowest index that a new node may start serving
	store   atomic.Pointer[raftstore.Store]
	removed atomic.Bool // a peer reported its removal

	ctx    context.Context
	cancel context.CancelFunc
	ended  chan struct{}

	mu     sync.Mutex
	begun  bool            // it may serve
	served policy.Position // zero until it serves
}

func simRead(dir, name string) string {
	b, _ := os.ReadFile(filepath.Join(dir, name))
	return string(b)
}

func simWrite(dir, name, text string) {
	path := filepath.Join(dir, name)
	simCheck(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
}

// simNext is the file with the ID under which a node is trying to join.
const simNext = "next-id"

// run starts a node on the machine's directory.
func (m *simMachine) run(found bool) *simNode {
	n := &simNode{m: m, dir: m.dir, id: simRead(m.dir, datadir.ServerIDFile), ended: make(chan struct{}), least: m.w.ledger.lastAcknowledged()}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	joins := n.id == "" && !found
	if joins {
		n.id = simRead(m.dir, simNext)
	}
	if n.id == "" {
		n.id = fmt.Sprintf("%s-%d", m.name, m.w.ids.Add(1))
		simWrite(m.dir, map[bool]string{true: simNext, false: datadir.ServerIDFile}[joins], n.id)
	}

	n.data, n.log = datadir.New(m.dir), m.log.With("id", n.id)
	var err error
	n.journal, err = datadir.OpenJournal(n.data, n.log)
	simCheck(err)
	n.port = m.w.net.listen(m.name, n.id, func(id string) bool { return n.state().Removed.Has(id) })
	peer.Handle(n.port, simCallJoin, n.handleJoin)
	peer.Handle(n.port, simCallProgress, n.handleProgress)
	lasting, stop := context.WithCancel(context.Background())
	var all, written sync.WaitGroup
	written.Go(func() { _ = n.journal.Run(lasting) })
	all.Go(func() { n.runStore(joins, found) })
	all.Go(n.runCatchUp)

	go func() {
		all.Wait()
		stop()
		written.Wait()
		n.port.close()
		close(n.ended)
	}()
	return n
}

func (n *simNode) state() *policy.State {
	if s := n.store.Load(); s != nil {
		return s.State()
	}
	if n.journal.Initial != nil {
		return n.journal.Initial
	}
	return simNothing
}

var simNothing = policy.NewState()

// runStore joins the cluster if necessary, and then runs the Raft store.
func (n *simNode) runStore(joins, found bool) {
	var first *change.Change
	if found {
		first = &change.Change{Request: "found", Actor: "test", Body: change.InitCluster{
			Cluster: policy.Cluster{ID: "c1"}, Member: n.member(), Token: policy.Token{ID: "t", Hash: []byte{1}, Role: "admin"}, Feature: feature.Latest}}
	} else if joins && !n.join() {
		return
	}

	cfg := raftstore.Config{
		Dir: n.data.Path(datadir.RaftDir), ServerID: n.id, LocalAddr: n.m.name, Streams: n.port, Calls: n.port, Logger: n.log, Clocks: n.m.clocks,
		Bootstrap: first, Initial: n.journal.Initial, Joined: joins, Hold: !found,
		OnCommit:      func(c raftstore.Commit) { n.journal.Append(c.Index, c.Data, c.State, 0) },
		OnRestore:     n.journal.Replace,
		PromoteStable: 300 * time.Millisecond,
	}

	if n.m.w.compacts { // so often that returning nodes need a snapshot
		cfg.SnapshotInterval = 2 * time.Second
		cfg.SnapshotThreshold = 20
		cfg.TrailingLogs = 10
	}

	store, err := raftstore.Open(cfg)
	simCheck(err)
	n.store.Store(store)
	done := make(chan error, 1)
	var hasLeader sync.WaitGroup
	defer hasLeader.Wait()

	hasLeader.Go(func() { _ = store.RunAsLeader(n.ctx, n.lead) })
	hasLeader.Go(func() {
		for ; n.ctx.Err() == nil; simSleep(n.ctx, 5*time.Second) {
			_ = store.SyncClock(n.ctx)
		}
	})

	go func() { done <- store.Run(n.ctx) }()
	changed := store.Watch(n.ctx)
	for {
		if !store.Held() {
			n.begin()
		}

		n.answer()
		select {
		case <-changed:
		case err := <-done:
			if err != nil && n.port.up.Err() == nil {
				n.m.w.violation("%s: its store ended with %v", n.m.name, err)
			}
			return
		}
	}
}

func (n *simNode) member() policy.Member {
	return policy.Member{ID: n.id, Node: n.m.name, Cluster: n.m.name, Feature: feature.Latest}
}

// join asks the other machines in turn to admit the node, until one does.
func (n *simNode) join() bool {
	member := n.member()
	for ; n.ctx.Err() == nil; simSleep(n.ctx, 250*time.Millisecond) {
		for _, m := range n.m.w.machines {
			if m == n.m {
				continue
			}

			ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
			_, err := peer.Ask(ctx, n.port, m.name, simCallJoin, member)
			cancel()

			if err == nil {
				simWrite(n.dir, datadir.ServerIDFile, n.id)
				_ = os.Remove(n.data.Path(simNext))
				return true
			}
		}
	}

	return false
}

// These calls stand in for the join exchange and for the status.
var (
	simCallJoin     = peer.Call[policy.Member, peer.None]{Name: "join"}
	simCallProgress = peer.Call[peer.None, membership.Progress]{Name: "progress"}
)

// handleJoin admits a node, replacing any earlier member on its machine.
func (n *simNode) handleJoin(ctx context.Context, _ string, next policy.Member) (peer.None, error) {
	store := n.store.Load()
	if store == nil {
		return peer.None{}, apierr.Errorf(apierr.Unavailable, "it has not joined itself")
	}

	for id, m := range store.State().Members.All {
		if m.Node == next.Node && id != next.ID {
			if err := n.expel(ctx, id); err != nil {
				return peer.None{}, err
			}
		}
	}

	if _, err := store.Propose(ctx, change.Change{Actor: "test", Body: change.PutMember{Member: next}}); err != nil {
		return peer.None{}, err
	}
	return peer.None{}, store.AddNonvoter(ctx, next.ID, next.Cluster)
}

// expel removes a member permanently.
func (n *simNode) expel(ctx context.Context, id string) error {
	store := n.store.Load()
	if err := store.Remove(ctx, id); err != nil {
		return err
	}
	_, err := store.Propose(ctx, change.Change{Actor: "test", Body: change.DeleteMember{ID: id}})
	return err
}

// lead promotes nodes that have caught up.
func (n *simNode) lead(ctx context.Context, _ uint64) {
	store := n.store.Load()
	for ; ctx.Err() == nil; simSleep(ctx, 300*time.Millisecond) {
		for _, server := range store.PromotableNonvoters(ctx) {
			if store.State().Members.Has(server.ID) {
				_ = store.AddVoter(ctx, server.ID, server.Addr)
			}
		}
	}
}

// begin starts serving the node's current state.
func (n *simNode) begin() {
	n.mu.Lock()
	n.begun = true
	n.mu.Unlock()
	n.answer()
}

// answer serves the newest state from now on, if serving has started.
func (n *simNode) answer() {
	n.mu.Lock()
	defer n.mu.Unlock()

	s := n.state()
	if !n.begun || s.Index == 0 || n.removed.Load() || n.port.up.Err() != nil || n.served == s.Position() {
		return
	}
	if n.served.Index == 0 && n.journal.Initial == nil && s.Index < n.least {
		n.m.w.violation("%s is new, and begins to answer by change %d; %d was acknowledged when it started", n.m.name, s.Index, n.least)
	}

	n.served = s.Position()
	n.m.w.ledger.checkServed(n.m, s)
}

// servedIndex returns the index that the node serves, or 0.
func (n *simNode) servedIndex() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.served.Index
}

func (n *simNode) handleProgress(context.Context, string, peer.None) (membership.Progress, error) {
	at := n.state().Position()
	if at.Index == 0 {
		return membership.Progress{}, apierr.Errorf(apierr.Unavailable, "it has no state yet")
	}
	return membership.Progress{At: at}, nil
}

// fetchProgress asks another node for its progress.
func (n *simNode) fetchProgress(ctx context.Context, addr string) (membership.Progress, error) {
	p, err := peer.Ask(ctx, n.port, addr, simCallProgress, peer.None{})
	if err != nil && strings.Contains(err.Error(), simRemoved) {
		n.removed.Store(true)
	}
	return p, err
}

// runCatchUp runs the product's catch-up logic on the simulated node, as the membership manager does.
func (n *simNode) runCatchUp() {
	a := membership.CatchUp{
		HasStoredState: n.journal.Complete, PeerAddrs: n.peerAddrs, FetchProgress: n.fetchProgress, StartServing: n.begin,
		HasLeader: func() bool {
			store := n.store.Load()
			return store != nil && store.Status().Leader != ""
		},
		Position: func() policy.Position {
			if store := n.store.Load(); store != nil {
				return n.journal.RecoveredPosition(store.ReplicatedPosition())
			}
			return n.journal.RecoveredPosition(n.state().Position())
		},
		Finish: func() {
			if store := n.store.Load(); store != nil {
				store.Release()
			} else {
				n.begin()
			}
		},
		Finished: func() bool {
			store := n.store.Load()
			return n.removed.Load() || (store != nil && !store.Held())
		},
	}

	a.Run(n.ctx)
	for ; n.ctx.Err() == nil && !n.removed.Load(); simSleep(n.ctx, membership.CutOffPoll) {
		store := n.store.Load()
		if st := store.Status(); st.Leader == "" && st.LastContact >= membership.CutOffAfter {
			store.Hold()
		}
		if store.Held() {
			a.Run(n.ctx)
		}
	}
}

// peerAddrs returns the known addresses of the other nodes.
func (n *simNode) peerAddrs() (list []string) {
	for _, m := range find.Nodes(n.state(), n.id) {
		list = append(list, m.Cluster)
	}
	if n.state().Index > 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(n.m.w.net.addrs), func(addr string) bool { return addr == n.m.name })
}
