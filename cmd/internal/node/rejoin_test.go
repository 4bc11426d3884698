package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// A member that has lost Raft's directory rejoins with its certificate, whatever else was lost.
func TestMemberRejoinsWithCertificate(t *testing.T) {
	tier.Gate(t)
	nodes, cfgs, stops := startThreeNodes(t)
	n1 := nodes[0]
	n2 := nodes[1]
	stop := stops[1]

	for _, how := range []string{"its journal is there", "the answer was lost", "its journal is gone", "raft.db alone is gone", "raft.db is damaged"} {
		old, _ := nodetest.MemberOf(n1, "ns2")
		stop()
		gone := []string{datadir.RaftDir}
		switch how {
		case "its journal is gone":
			gone = append(gone, datadir.JournalDir)
		case "raft.db alone is gone":
			gone = []string{datadir.RaftDir + "/raft.db"}
		case "raft.db is damaged":
			gone = nil
			nodetest.Damages["cut off"](t, n2.dir.Path(datadir.RaftDir+"/raft.db"))
		}

		for _, dir := range gone {
			if err := os.RemoveAll(n2.dir.Path(dir)); err != nil {
				t.Fatal(err)
			}
		}

		if how == "the answer was lost" {
			id, err := n2.dir.ReserveID()
			if err != nil {
				t.Fatal(err)
			}

			csr, err := peer.NewRequest(n2.port.Identity().PrivateKey(), id)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n1.members.HandleRejoin(t.Context(), credentialsOf(n2), peer.JoinRequest{NodeID: id, NodeLabel: "ns2", ClusterAddr: old.Cluster, DNS: old.DNS, Feature: old.Feature, CSR: csr}); err != nil {
				t.Fatal(err)
			}
		}

		n2, stop = restartNode(t, cfgs[1])
		nodetest.Eventually(t, how+": it votes under another id", rejoinedAs(n1, "ns2", old.ID))
		nodetest.Eventually(t, how+": it is ready", func() bool { return n2.Ready() == nil })
	}
}

// A running node can rejoin under a new ID without its clients noticing.
func TestARunningNodeJoinsAgain(t *testing.T) {
	nodes, _, _ := startThreeNodes(t)
	client := &dns.Client{Timeout: nodetest.Patience}
	for _, n := range nodes[:2] { // the first leads
		old := n.id.Get()
		n.members.Rejoin("a test")
		nodetest.Eventually(t, n.cfg.Node+" votes under another id", func() bool {
			if _, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), n.cfg.DNS.Listen[0]); err != nil {
				t.Fatalf("%s answers nobody: %v", n.cfg.Node, err)
			}
			other := nodes[0]
			if other == n {
				other = nodes[1]
			}
			return rejoinedAs(other, n.cfg.Node, old)() && rejoinedAs(n, n.cfg.Node, old)()
		})

		if _, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: change.PutSecret{Secret: secrets.Secret{Name: "after", Sealed: []byte("x")}}}); err != nil {
			t.Errorf("%s takes no writes: %v", n.cfg.Node, err)
		}
		nodetest.Eventually(t, n.cfg.Node+" has all there is", func() bool { return !n.members.RaftStore().Held() })
	}
}

// A certificate cannot readmit a removed node, or claim the label of another running node.
func TestRejoinIsRefused(t *testing.T) {
	tier.Gate(t)
	nodes, cfgs, stops := startThreeNodes(t)
	n1, n2 := nodes[0], nodes[1]
	nodetest.Eventually(t, "the third has reported", func() bool {
		m, _ := nodetest.MemberOf(n1, "ns3")
		return n1.members.ReportedRecently(m.ID)
	})
	old := n2.id.Get()

	_, csr, err := datadir.NewKeyAndRequest("x1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n1.members.HandleRejoin(t.Context(), credentialsOf(n2), peer.JoinRequest{NodeID: "x1", NodeLabel: "ns2", ClusterAddr: "192.0.2.1:7300", Feature: feature.Latest - 1, CSR: csr}); apierr.KindOf(err) != apierr.Conflict || !strings.Contains(err.Error(), "feature level") {
		t.Errorf("a node of an earlier version than the cluster needs: %v", err)
	}
	if _, err := n1.members.HandleRejoin(t.Context(), credentialsOf(n2), peer.JoinRequest{NodeID: "x1", NodeLabel: "ns3", ClusterAddr: "192.0.2.1:7300", Feature: feature.Latest, CSR: csr}); apierr.KindOf(err) == "" {
		t.Errorf("it takes the label of another: %v", err)
	}
	if m, _ := nodetest.MemberOf(n1, "ns2"); m.ID != old || !m.Voter {
		t.Errorf("a refusal changed it: %+v", m)
	}

	stops[1]()
	m, _ := nodetest.MemberOf(n1, "ns2")
	if _, err := n1.members.ForceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(n2.dir.Path(datadir.RaftDir)); err != nil {
		t.Fatal(err)
	}

	n2, _ = restartNode(t, cfgs[1])
	nodetest.Eventually(t, "it learns that it was removed", n2.members.IsRemoved)
	if _, ok := nodetest.MemberOf(n1, "ns2"); ok {
		t.Error("it was taken back")
	}
}

// A node whose data directory is deleted under it says so, rejoins, and can then restart alone.
func TestDeletedDataDirectory(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	commitChanges(t, nodes[0], 1)
	old := nodes[1].id.Get()

	nodetest.Must(t, os.Rename(cfgs[1].DataDir, filepath.Join(t.TempDir(), "gone")))
	nodetest.Eventually(t, "it votes under another id", rejoinedAs(nodes[0], "ns2", old))
	if got := nodes[0].Cluster(t.Context()).Critical; !strings.Contains(strings.Join(got, "\n"), "ns2: files in "+cfgs[1].DataDir+" were deleted") {
		t.Errorf("got the critical alarms %q, want one about the deletion", got)
	}

	for _, stop := range stops {
		stop()
	}
	n2, _ := restartNode(t, cfgs[1])
	nodetest.Eventually(t, "it serves its journal", func() bool { return n2.Ready() == nil && n2.State().Secrets.Has("s0") })
}

// credentialsOf returns what a node proves when it calls another.
func credentialsOf(n *Node) peer.Credentials {
	id := n.port.Identity()
	return peer.Credentials{ID: id.NodeID, Keys: [][]byte{id.PublicKey()}}
}

// A node that has lost its identity cannot recognize its own record by ID. If its own port were a reference target, it
// would never notice that its network is down.
func TestNodeWithoutIDIsNotItsOwnReference(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	first, stop := startNode(t, cfg)
	nodetest.Eventually(t, "it is ready", func() bool { return first.Ready() == nil })
	stop()

	nodetest.Must(t, cfg.Complete())
	n, err := New(cfg, Options{Log: nodetest.FailureLog(t)})
	nodetest.Must(t, err)

	n.applyState(n.journal.Initial) // as Run does before the identity is loaded
	if n.vantage.References.HasTargets() {
		t.Error("the only node has a reference target")
	}
	nodetest.RunInBackground(t, n) // releases its files and ports when the test ends
}
