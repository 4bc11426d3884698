package node

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

const testToken = "upkeep-token-0123456789"

// startNode starts a node with the test token, and returns it with a function that stops it.
func startNode(t *testing.T, cfg Config) (*Node, func()) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	n, err := New(cfg, Options{Token: testToken, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return n, runInBackground(t, n)
}

// runInBackground runs r until stop is called or the test ends.
func runInBackground(t *testing.T, r interface{ Run(context.Context) error }) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// nodeConfig returns the configuration of a node on loopback addresses. It bootstraps unless join is given.
func nodeConfig(t *testing.T, name string, join ...string) Config {
	return Config{
		Node: name, DataDir: t.TempDir(), DNS: DNS{Listen: []string{freeAddr(t)}}, API: API{Listen: freeAddr(t)},
		Cluster: Cluster{Listen: freeAddr(t), Bootstrap: len(join) == 0, Join: join},
	}
}

// memberOf returns the member with the given label in a node's state.
func memberOf(n interface{ State() *policy.State }, label string) (policy.Member, bool) {
	for _, m := range n.State().Members.All {
		if m.Node == label {
			return m, true
		}
	}
	return policy.Member{}, false
}

// A member changes its addresses, renews its certificate, and rejoins after losing its Raft directory.
func TestAMemberMovesRenewsAndComesBack(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	_, stop := startNode(t, second)
	startNode(t, nodeConfig(t, "ns3", first.Cluster.Listen)) // two nodes would have no majority while one moves
	eventually(t, "all vote", func() bool {
		m2, ok2 := memberOf(n1, "ns2")
		m3, ok3 := memberOf(n1, "ns3")
		return ok2 && ok3 && m2.Voter && m3.Voter
	})
	old, _ := memberOf(n1, "ns2")

	stop()
	second.DNS.Listen, second.Cluster.Listen, second.Cluster.Advertise = []string{freeAddr(t)}, freeAddr(t), ""
	n2, stop := startNode(t, second)
	eventually(t, "the cluster knows where ns2 is now", func() bool {
		m, ok := memberOf(n1, "ns2")
		return ok && m.ID == old.ID && m.Voter && slices.Equal(m.DNS, second.DNS.Listen) && m.Cluster == second.Cluster.Listen
	})
	eventually(t, "Raft reaches it there", func() bool {
		for _, s := range n1.members.raftStore().Status().Servers {
			if s.ID == old.ID && s.Addr == second.Cluster.Listen && s.Voter {
				m, _ := n2.State().Members.Get(old.ID)
				return m.Cluster == second.Cluster.Listen
			}
		}
		return false
	})

	before := n2.port.Identity()
	if err := n2.members.renewCertificate(t.Context(), before.Expires().Add(-renewWhenLeft-time.Hour)); err != nil || n2.port.Identity() != before {
		t.Errorf("a certificate with more than a third left is renewed: %v", err)
	}
	if err := n2.members.renewCertificate(t.Context(), before.Expires().Add(-renewWhenLeft+time.Hour)); err != nil {
		t.Fatal(err)
	}
	after := n2.port.Identity()
	if !after.Expires().After(before.Expires()) || after.NodeID != before.NodeID {
		t.Errorf("renewed from %v to %v", before.Expires(), after.Expires())
	}
	kept, err := n2.dir.loadIdentity(old.ID)
	if err != nil || !kept.Expires().Equal(after.Expires()) {
		t.Errorf("what is on disk is not what was renewed: %v", err)
	}

	stop()
	if err := os.RemoveAll(n2.dir.path(raftDir)); err != nil {
		t.Fatal(err)
	}
	startNode(t, second) // immediately, while ns1 still has fresh reports of the old member
	eventually(t, "ns2 is back under another id, and the old one is gone", func() bool {
		m, ok := memberOf(n1, "ns2")
		return ok && m.ID != old.ID && m.Voter && n1.State().Removed.Has(old.ID)
	})
}

// A node whose clock the others contradict issues no certificates, which they might refuse. It replaces one that a
// wrong clock issued.
func TestCertificatesUnderAWrongClock(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	if err := second.Complete(); err != nil {
		t.Fatal(err)
	}
	n2, err := New(second, Options{Token: testToken, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	var ahead atomic.Int64
	n2.wall = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	ahead.Store(int64(-48 * time.Hour)) // to ns1, this looks the same as being ahead itself
	stop := runInBackground(t, n2)
	eventually(t, "ns2 is a member", func() bool { m, ok := memberOf(n1, "ns2"); return ok && m.Voter })
	before := n1.port.Identity()
	due := before.Expires().Add(-renewWhenLeft + time.Hour)
	eventually(t, "ns2 is asked", func() bool { checked, err := n1.members.checkClock(t.Context()); return checked || err != nil })
	if err := n1.members.renewCertificate(t.Context(), due); err == nil || !strings.Contains(err.Error(), "the clock of ns1 is off by 48h") || n1.port.Identity() != before {
		t.Errorf("with a clock that is off by two days: %v", err)
	}
	ahead.Store(0)
	if err := n1.members.renewCertificate(t.Context(), due); err != nil || n1.port.Identity() == before {
		t.Errorf("with the right clock: %v", err)
	}
	future := n1.port.Identity()
	stop()
	if err := n1.members.renewCertificate(t.Context(), future.Expires().Add(-renewWhenLeft+time.Hour)); err == nil || n1.port.Identity() != future {
		t.Errorf("with nobody to ask: %v", err)
	}
	if err := n1.members.renewCertificate(t.Context(), time.Now()); err != nil || !n1.port.Identity().Expires().Before(future.Expires()) {
		t.Errorf("the certificate was made by a clock eight months ahead, and stays: %v", err)
	}
	if err := n1.members.renewCertificate(t.Context(), future.Expires().Add(time.Hour)); err != nil || !n1.port.Identity().Expires().After(future.Expires()) {
		t.Errorf("the certificate has run out, and nobody answers: %v", err)
	}
}
