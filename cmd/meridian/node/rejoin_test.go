package node

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// restartNode starts a node without a token, and returns it with a function that stops it.
func restartNode(t *testing.T, cfg Config) (*Node, func()) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	n, err := New(cfg, Options{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return n, runInBackground(t, n)
}

// startThreeNodes starts a three-node cluster, and returns once all nodes are ready voters.
func startThreeNodes(t *testing.T) (nodes []*Node, cfgs []Config, stops []func()) {
	t.Helper()
	for i := range 3 {
		cfg := nodeConfig(t, fmt.Sprintf("ns%d", i+1))
		if i > 0 {
			cfg.Cluster.Bootstrap, cfg.Cluster.Join = false, []string{cfgs[0].Cluster.Listen}
		}
		n, stop := startNode(t, cfg)
		nodes, cfgs, stops = append(nodes, n), append(cfgs, cfg), append(stops, stop)
	}
	eventually(t, "all vote and answer", func() bool {
		for _, n := range nodes {
			if !isVoter(nodes[0], n.cfg.Node)() || n.Ready() != nil {
				return false
			}
		}
		return true
	})
	return nodes, cfgs, stops
}

// rejoinedAs returns a condition that holds when the member with the given label votes under a new ID, and old has been
// removed.
func rejoinedAs(n *Node, label, old string) func() bool {
	return func() bool {
		s := n.State()
		m, ok := memberOf(n, label)
		return ok && m.Voter && m.ID != old && s.Removed.Has(old) && s.Members.Len() == 3
	}
}

// A member that has lost Raft's directory rejoins with its certificate, whatever else was lost.
func TestMemberRejoinsWithCertificate(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	n1, n2, stop := nodes[0], nodes[1], stops[1]
	for _, how := range []string{"its journal is there", "the answer was lost", "its journal is gone", "raft.db alone is gone", "raft.db is damaged"} {
		old, _ := memberOf(n1, "ns2")
		stop()
		gone := []string{raftDir}
		switch how {
		case "its journal is gone":
			gone = append(gone, journalDir)
		case "raft.db alone is gone":
			gone = []string{raftDir + "/raft.db"}
		case "raft.db is damaged":
			gone = nil
			damages["cut off"](t, n2.dir.path(raftDir+"/raft.db"))
		}
		for _, dir := range gone {
			if err := os.RemoveAll(n2.dir.path(dir)); err != nil {
				t.Fatal(err)
			}
		}
		if how == "the answer was lost" {
			id, err := n2.dir.reserveID()
			if err != nil {
				t.Fatal(err)
			}
			_, csr, err := n2.dir.certificateRequest(id)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n1.members.handleRejoin(t.Context(), old.ID, peer.JoinRequest{NodeID: id, NodeLabel: "ns2", ClusterAddr: old.Cluster, DNS: old.DNS, Feature: old.Feature, CSR: csr}); err != nil {
				t.Fatal(err)
			}
		}
		n2, stop = restartNode(t, cfgs[1])
		eventually(t, how+": it votes under another id", rejoinedAs(n1, "ns2", old.ID))
		eventually(t, how+": it is ready", func() bool { return n2.Ready() == nil })
	}
}

// A running node can rejoin under a new ID without its clients noticing.
func TestARunningNodeJoinsAgain(t *testing.T) {
	nodes, _, _ := startThreeNodes(t)
	client := &dns.Client{Timeout: patience}
	for _, n := range nodes[:2] { // the first leads
		old := n.id.get()
		n.members.rejoin("a test")
		eventually(t, n.cfg.Node+" votes under another id", func() bool {
			if _, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), n.cfg.DNS.Listen[0]); err != nil {
				t.Fatalf("%s answers nobody: %v", n.cfg.Node, err)
			}
			other := nodes[0]
			if other == n {
				other = nodes[1]
			}
			return rejoinedAs(other, n.cfg.Node, old)() && rejoinedAs(n, n.cfg.Node, old)()
		})
		if _, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: change.PutSecret{Secret: policy.Secret{Name: "after", Sealed: []byte("x")}}}); err != nil {
			t.Errorf("%s takes no writes: %v", n.cfg.Node, err)
		}
		eventually(t, n.cfg.Node+" has all there is", func() bool { return !n.members.raftStore().Held() })
	}
}

// A certificate cannot readmit a removed node, or claim the label of another running node.
func TestRejoinIsRefused(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	n1, n2 := nodes[0], nodes[1]
	eventually(t, "the third is heard", func() bool { m, _ := memberOf(n1, "ns3"); return n1.members.reportedRecently(m.ID) })
	old := n2.id.get()
	_, csr, err := newKeyAndRequest("x1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n1.members.handleRejoin(t.Context(), old, peer.JoinRequest{NodeID: "x1", NodeLabel: "ns2", ClusterAddr: "192.0.2.1:7300", Feature: policy.FeatureLevel - 1, CSR: csr}); policy.KindOf(err) != policy.Conflict || !strings.Contains(err.Error(), "feature level") {
		t.Errorf("a node of an earlier version than the cluster needs: %v", err)
	}
	if _, err := n1.members.handleRejoin(t.Context(), old, peer.JoinRequest{NodeID: "x1", NodeLabel: "ns3", ClusterAddr: "192.0.2.1:7300", Feature: policy.FeatureLevel, CSR: csr}); policy.KindOf(err) == "" {
		t.Errorf("it takes the label of another: %v", err)
	}
	if m, _ := memberOf(n1, "ns2"); m.ID != old || !m.Voter {
		t.Errorf("a refusal changed it: %+v", m)
	}
	stops[1]()
	m, _ := memberOf(n1, "ns2")
	if _, err := n1.members.forceRemove(t.Context(), m, change.Change{Actor: "test"}); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(n2.dir.path(raftDir)); err != nil {
		t.Fatal(err)
	}
	n2, _ = restartNode(t, cfgs[1])
	eventually(t, "it is told that it was removed", n2.members.isRemoved)
	if _, ok := memberOf(n1, "ns2"); ok {
		t.Error("it was taken back")
	}
}
