package node

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// A member changes its addresses, renews its certificate, and rejoins after losing its Raft directory.
func TestAMemberMovesRenewsAndComesBack(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	_, stop := startNode(t, second)
	startNode(t, nodetest.NodeConfig(t, "ns3", first.Cluster.Listen)) // two nodes would have no majority while one moves
	nodetest.Eventually(t, "all vote", func() bool {
		m2, ok2 := nodetest.MemberOf(n1, "ns2")
		m3, ok3 := nodetest.MemberOf(n1, "ns3")
		return ok2 && ok3 && m2.Voter && m3.Voter
	})
	old, _ := nodetest.MemberOf(n1, "ns2")

	stop()
	second.DNS.Listen = []string{nodetest.FreeAddr(t)}
	second.Cluster.Listen = nodetest.FreeAddr(t)
	second.Cluster.Advertise = ""
	n2, stop := startNode(t, second)
	nodetest.Eventually(t, "the cluster knows where ns2 is now", func() bool {
		m, ok := nodetest.MemberOf(n1, "ns2")
		return ok && m.ID == old.ID && m.Voter && slices.Equal(m.DNS, second.DNS.Listen) && m.Cluster == second.Cluster.Listen
	})
	nodetest.Eventually(t, "Raft reaches it there", func() bool {
		for _, s := range n1.members.RaftStore().Status().Servers {
			if s.ID == old.ID && s.Addr == second.Cluster.Listen && s.Voter {
				m, _ := n2.State().Members.Get(old.ID)
				return m.Cluster == second.Cluster.Listen
			}
		}
		return false
	})

	before := n2.port.Identity()
	if err := n2.members.RenewCertificate(t.Context(), before.Expires().Add(-membership.RenewWhenLeft-time.Hour)); err != nil || n2.port.Identity() != before {
		t.Errorf("a certificate with more than a third left is renewed: %v", err)
	}
	if err := n2.members.RenewCertificate(t.Context(), before.Expires().Add(-membership.RenewWhenLeft+time.Hour)); err != nil {
		t.Fatal(err)
	}
	after := n2.port.Identity()
	if !after.Expires().After(before.Expires()) || after.NodeID != before.NodeID {
		t.Errorf("renewed from %v to %v", before.Expires(), after.Expires())
	}
	kept, err := n2.dir.LoadIdentity(old.ID)
	if err != nil || !kept.Expires().Equal(after.Expires()) {
		t.Errorf("what is on disk is not what was renewed: %v", err)
	}

	stop()
	if err := os.RemoveAll(n2.dir.Path(datadir.RaftDir)); err != nil {
		t.Fatal(err)
	}
	startNode(t, second) // immediately, while ns1 still has fresh reports of the old member
	nodetest.Eventually(t, "ns2 is back under another id, and the old one is gone", func() bool {
		m, ok := nodetest.MemberOf(n1, "ns2")
		return ok && m.ID != old.ID && m.Voter && n1.State().Removed.Has(old.ID)
	})
}

// A node whose clock the others contradict issues no certificates, which they might refuse. It replaces one that a
// wrong clock issued.
func TestCertificatesUnderAWrongClock(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	if err := second.Complete(); err != nil {
		t.Fatal(err)
	}

	n2, err := New(second, Options{Token: nodetest.Token, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}

	var ahead atomic.Int64
	n2.wall = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	ahead.Store(int64(-48 * time.Hour)) // to ns1, this looks the same as being ahead itself
	stop := nodetest.RunInBackground(t, n2)
	nodetest.Eventually(t, "ns2 is a member", func() bool {
		m, ok := nodetest.MemberOf(n1, "ns2")
		return ok && m.Voter
	})
	before := n1.port.Identity()
	due := before.Expires().Add(-membership.RenewWhenLeft + time.Hour)
	nodetest.Eventually(t, "ns2 is asked", func() bool {
		checked, err := n1.members.CheckClock(t.Context())
		return checked || err != nil
	})

	if err := n1.members.RenewCertificate(t.Context(), due); err == nil || !strings.Contains(err.Error(), "the clock of ns1 is off by 48h") || n1.port.Identity() != before {
		t.Errorf("with a clock that is off by two days: %v", err)
	}

	ahead.Store(0)
	if err := n1.members.RenewCertificate(t.Context(), due); err != nil || n1.port.Identity() == before {
		t.Errorf("with the right clock: %v", err)
	}

	future := n1.port.Identity()
	stop()
	if err := n1.members.RenewCertificate(t.Context(), future.Expires().Add(-membership.RenewWhenLeft+time.Hour)); err == nil || n1.port.Identity() != future {
		t.Errorf("with nobody to ask: %v", err)
	}
	if err := n1.members.RenewCertificate(t.Context(), time.Now()); err != nil || !n1.port.Identity().Expires().Before(future.Expires()) {
		t.Errorf("the certificate was made by a clock eight months ahead, and stays: %v", err)
	}
	if err := n1.members.RenewCertificate(t.Context(), future.Expires().Add(time.Hour)); err != nil || !n1.port.Identity().Expires().After(future.Expires()) {
		t.Errorf("the certificate has run out, and nobody answers: %v", err)
	}
}

// All nodes change addresses at once, and two swap theirs. They find each other through cluster.join, and lose no data.
func TestAllHaveMoved(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	last := commitChanges(t, nodes[0], 5)
	for _, stop := range slices.Backward(stops) {
		stop()
	}

	was := []string{cfgs[0].Cluster.Listen, cfgs[1].Cluster.Listen, cfgs[2].Cluster.Listen}
	for i := range cfgs {
		cfgs[i].Cluster.Listen = nodetest.FreeAddr(t)
		cfgs[i].Cluster.Advertise = ""
		cfgs[i].Cluster.Bootstrap = false
	}

	cfgs[1].Cluster.Listen, cfgs[2].Cluster.Listen = was[2], was[1] // two swap theirs
	for i := range cfgs {
		cfgs[i].Cluster.Join = []string{cfgs[0].Cluster.Listen} // the minimum that can work: the first node knows no other address
	}
	for i := range cfgs {
		nodes[i], _ = restartNode(t, cfgs[i])
	}

	for i, n := range nodes {
		nodetest.Eventually(t, "it is ready, and all are recorded where they are", func() bool {
			for _, cfg := range cfgs {
				if m, _ := nodetest.MemberOf(n, cfg.Node); m.Cluster != cfg.Cluster.Listen {
					return false
				}
			}
			return n.Ready() == nil && n.State().Index > last
		})
		commitChanges(t, nodes[i], 1)
	}

	nodetest.Eventually(t, "the new addresses are recorded", func() bool {
		for _, n := range nodes {
			for id := range n.State().Members.All {
				if n.members.AddressOf(id, "") != "" { // it still overrides the address
					return false
				}
			}
		}
		return true
	})
}
