package raftstore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// Raft never completes a future that is still queued at its shutdown, so the store abandons that call.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"),

		// Nor does it end a second handover to a stalled voter, or the goroutine that waits for it.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leadershipTransfer"),
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"),
	)
}

const testTimeout = 30 * time.Second

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// eventually polls until ok, or fails the test.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(testTimeout)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()

	for !ok() {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %v", what, testTimeout)
		}
		<-tick.C
	}
}

// diskFaults injects errors and delays into a test node's disk operations.
type diskFaults struct {
	disk
	mu   sync.Mutex
	fail func(op string) error // called before every operation; nil injects nothing
}

func (f *diskFaults) set(fail func(op string) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fail = fail
}

// inject calls the fault function, if any, for an operation.
func (f *diskFaults) inject(op string) error {
	f.mu.Lock()
	fail := f.fail
	f.mu.Unlock()
	if fail == nil {
		return nil
	}
	return fail(op)
}

// failOps returns a fault function that fails the named operations with an I/O error.
func failOps(ops ...string) func(string) error {
	return func(op string) error {
		if slices.Contains(ops, op) {
			return errors.New("input/output error")
		}
		return nil
	}
}

// faultyDisk wraps an open disk with diskFaults, which outlive it across reopens.
type faultyDisk struct {
	disk
	faults *diskFaults
}

func (d faultyDisk) GetLog(i uint64, l *raft.Log) error {
	if err := d.faults.inject("GetLog"); err != nil {
		return err
	}
	return d.disk.GetLog(i, l)
}

func (d faultyDisk) StoreLogs(l []*raft.Log) error {
	if err := d.faults.inject("StoreLogs"); err != nil {
		return err
	}
	return d.disk.StoreLogs(l)
}

func (d faultyDisk) Set(k, v []byte) error {
	if err := d.faults.inject("Set"); err != nil {
		return err
	}
	return d.disk.Set(k, v)
}

func (d faultyDisk) SetUint64(k []byte, v uint64) error {
	if err := d.faults.inject("Set"); err != nil {
		return err
	}
	return d.disk.SetUint64(k, v)
}

func (d faultyDisk) LastIndex() (uint64, error) {
	if err := d.faults.inject("LastIndex"); err != nil {
		return 0, err
	}
	return d.disk.LastIndex()
}

// testNode is one member of a test cluster.
type testNode struct {
	t       testing.TB
	cfg     Config
	id      *peer.Identity
	faults  *diskFaults
	port    *peer.Port
	store   *Store
	cancel  context.CancelFunc
	done    chan error // receives the result of Store.Run
	portEnd chan error

	mu      sync.Mutex
	commits []uint64
}

// testCluster is a set of stores that communicate over real cluster ports on loopback.
type testCluster struct {
	t         testing.TB
	authority *peer.Authority
	nodes     []*testNode
}

func testLog(t testing.TB) *slog.Logger {
	if os.Getenv("RAFTSTORE_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("test", t.Name())
}

// initChange returns the change that bootstraps cluster c1 with one member.
func initChange(id, addr string) *change.Change {
	return &change.Change{Request: "init", Actor: "test", Body: change.InitCluster{
		Cluster: policy.Cluster{ID: "c1"}, Member: policy.Member{ID: id, Node: id, Cluster: addr}, Token: policy.Token{ID: "t", Hash: []byte{1}, Role: "admin"}}}
}

// newCluster starts n nodes. The first bootstraps the cluster, and the others join it as voters.
func newCluster(t testing.TB, n int, adjust ...func(i int, c *Config)) *testCluster {
	t.Helper()
	c := &testCluster{t: t, authority: must(peer.NewAuthority("c1"))}
	for i := range n {
		c.nodes = append(c.nodes, newNode(t, c.authority, i, adjust...))
	}

	first := c.nodes[0]
	first.cfg.Bootstrap = initChange(first.cfg.ServerID, first.cfg.LocalAddr)
	for _, nd := range c.nodes {
		nd.start()
	}

	eventually(t, "the first change", func() bool { return first.store.State().Cluster.ID == "c1" })
	for _, nd := range c.nodes[1:] { // as in a real join: a nonvoter until it has caught up
		eventually(t, "a new node", func() bool { return first.store.AddNonvoter(t.Context(), nd.cfg.ServerID, nd.cfg.LocalAddr) == nil })
		eventually(t, "the new node to catch up", func() bool { return nd.store.State().Cluster.ID == "c1" })
		eventually(t, "a new voter", func() bool { return first.store.AddVoter(t.Context(), nd.cfg.ServerID, nd.cfg.LocalAddr) == nil })
	}

	c.awaitConvergence()
	return c
}

// addNonvoter starts another node, and adds it to the cluster as a nonvoter.
func (c *testCluster) addNonvoter() *testNode {
	c.t.Helper()
	nd := newNode(c.t, c.authority, len(c.nodes))
	nd.start()
	eventually(c.t, "a new node", func() bool {
		return c.nodes[0].store.AddNonvoter(c.t.Context(), nd.cfg.ServerID, nd.cfg.LocalAddr) == nil
	})
	c.nodes = append(c.nodes, nd)
	return nd
}

// newNode returns a configured node that is not started yet.
func newNode(t testing.TB, a *peer.Authority, i int, adjust ...func(i int, c *Config)) *testNode {
	t.Helper()
	name := fmt.Sprintf("n%d", i+1)
	key := must(peer.NewKey())
	cert := must(a.Issue(must(peer.NewRequest(key, name)), name))
	pool := x509.NewCertPool()
	pool.AddCert(must(x509.ParseCertificate(a.Certificate)))
	nd := &testNode{t: t, faults: &diskFaults{}, id: &peer.Identity{NodeID: name, ClusterID: "c1", CA: pool, Certificate: tls.Certificate{
		Certificate: [][]byte{cert}, PrivateKey: must(x509.ParsePKCS8PrivateKey(key)), Leaf: must(x509.ParseCertificate(cert))}}}
	nd.cfg = Config{
		Dir: t.TempDir(), ServerID: name, LocalAddr: peertest.Addr(t, "127.67.0.1"), Logger: testLog(t).With("node", name),
		HeartbeatTimeout: 200 * time.Millisecond, WatchInterval: 300 * time.Millisecond, PromoteStable: 100 * time.Millisecond,
		OnCommit: func(c Commit) {
			nd.mu.Lock()
			defer nd.mu.Unlock()
			nd.commits = append(nd.commits, c.Index)
		},
		hooks: testHooks{backoff: 20 * time.Millisecond, disk: func(d disk) disk { return faultyDisk{d, nd.faults} }},
	}

	nd.cfg.ElectionTimeout = nd.cfg.HeartbeatTimeout
	nd.cfg.LeaseTimeout = nd.cfg.HeartbeatTimeout
	for _, f := range adjust {
		f(i, &nd.cfg)
	}
	t.Cleanup(nd.stop)
	return nd
}

// start runs the node's port and store. A restart uses the same address.
func (nd *testNode) start() {
	nd.t.Helper()
	var l net.Listener
	eventually(nd.t, "the node's address", func() (ok bool) {
		var err error
		l, err = net.Listen("tcp", nd.cfg.LocalAddr)
		return err == nil
	})

	nd.port = must(peer.New(peer.Config{Listener: l, Identity: nd.id, Logger: nd.cfg.Logger}))
	cfg := nd.cfg
	cfg.Streams, cfg.Calls = nd.port.Streams(), nd.port
	nd.store = must(Open(cfg))

	nd.mu.Lock()
	nd.commits = nil
	nd.mu.Unlock()

	ctx, cancel := context.WithCancel(context.Background())
	portCtx, portCancel := context.WithCancel(context.Background())
	done, portEnd := make(chan error, 1), make(chan error, 1)
	go func() { portEnd <- nd.port.Run(portCtx) }()
	go func() {
		done <- nd.store.Run(ctx)
		portCancel()
	}()
	nd.cancel = cancel
	nd.done = done
	nd.portEnd = portEnd
}

// stop stops the node gracefully. It may be called twice.
func (nd *testNode) stop() {
	if nd.cancel == nil {
		return
	}

	if nd.t.Failed() {
		nd.t.Logf("%s: %#v", nd.cfg.ServerID, nd.store.Status())
	}

	nd.faults.set(nil)
	nd.cancel()
	if err := <-nd.done; err != nil {
		nd.t.Errorf("%s: Run: %v", nd.cfg.ServerID, err)
	}
	if err := <-nd.portEnd; err != nil {
		nd.t.Errorf("%s: port: %v", nd.cfg.ServerID, err)
	}
	nd.cancel = nil
}

// leader waits until the given nodes, by default all, agree on a leader, and returns it.
func (c *testCluster) leader(among ...*testNode) *testNode {
	c.t.Helper()
	if among == nil {
		among = c.nodes
	}

	var found *testNode
	eventually(c.t, "a leader", func() bool {
		found = nil
		for _, nd := range among {
			if nd.store.Status().Role == "leader" {
				found = nd
			}
		}

		for _, nd := range among {
			if found == nil || nd.store.Status().Leader != found.cfg.ServerID {
				return false
			}
		}
		return true
	})
	return found
}

func (c *testCluster) followers() []*testNode {
	c.t.Helper()
	leader := c.leader()
	var list []*testNode
	for _, nd := range c.nodes {
		if nd != leader {
			list = append(list, nd)
		}
	}
	return list
}

// awaitConvergence waits until the given nodes, by default all, are at the same index, and checks that their state
// hashes match.
func (c *testCluster) awaitConvergence(among ...*testNode) {
	c.t.Helper()
	if among == nil {
		among = c.nodes
	}

	eventually(c.t, "the nodes to have the same state", func() bool {
		want := among[0].store.State()
		for _, nd := range among {
			s := nd.store.State()
			if s.Index != want.Index || want.Index == 0 {
				return false
			}
			if s.Hash() != want.Hash() {
				c.t.Fatalf("at index %d %s and %s have different states", s.Index, among[0].cfg.ServerID, nd.cfg.ServerID)
			}
		}

		return true
	})
}

// putMember returns a small change, which adds a member.
func putMember(request, id string) change.Change {
	return change.Change{Request: request, Actor: "test", Body: change.PutMember{Member: policy.Member{ID: id, Node: id, Cluster: "192.0.2.1:7300"}}}
}

// write proposes a small change at the node, retrying until it is committed.
func (nd *testNode) write(id string) policy.Outcome {
	nd.t.Helper()
	var o policy.Outcome
	eventually(nd.t, "a write of "+id, func() bool {
		var err error
		o, err = nd.store.Propose(nd.t.Context(), putMember("write-"+id, id))
		if err != nil && apierr.KindOf(err) != apierr.Unavailable {
			nd.t.Fatalf("writing %s: %v", id, err)
		}
		return err == nil
	})
	return o
}
