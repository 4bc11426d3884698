package node

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// commitUntil commits a change, and waits until applied reports true. It repeats a commit that fails, as during an election,
// but never one that was acknowledged.
func commitUntil(t *testing.T, n *Node, body change.Body, applied func() bool) {
	t.Helper()
	nodetest.Eventually(t, fmt.Sprintf("%T is committed", body), func() bool { return applied() || n.commit(t.Context(), body) == nil })
	nodetest.Eventually(t, fmt.Sprintf("%T is applied", body), applied)
}

// startRekey starts a rekey, and returns the new admin token.
func startRekey(t *testing.T, n *Node) string {
	t.Helper()
	token := datadir.RandomID()
	id, hash := policy.HashToken(token)
	verifier, err := n.SealJoinKey(id, token)
	nodetest.Must(t, err)

	start := change.StartRekey{Token: change.PutToken{Token: policy.Token{ID: id, Name: "bootstrap", Hash: hash, Role: policy.RoleAdmin}, JoinKey: verifier}}
	for id := range n.State().Members.All {
		start.Members = append(start.Members, id)
	}

	want := n.State().Cluster.Generation() + 1
	commitUntil(t, n, start, func() bool { return n.State().Cluster.Generation() == want })
	return token
}

// rekeyed returns a condition that holds when n sees the given rekey finished, with so many members lagging.
func rekeyed(n *Node, generation, lagging int) func() bool {
	return func() bool {
		s := n.State()
		return s.Cluster.Generation() == generation && !s.Cluster.Rekey.Running() && len(s.RekeyPending()) == lagging
	}
}

func putSecret(t *testing.T, nodes []*Node, name string) {
	t.Helper()
	sealed, err := nodes[0].Seal(name, []byte("value"))
	nodetest.Must(t, err)

	put := change.PutSecret{Name: name, Sealed: sealed}
	commitUntil(t, nodes[0], put, func() bool { return nodes[0].State().Secrets.Has(name) })

	for _, n := range nodes {
		nodetest.Eventually(t, "all have the secret", func() bool { return n.State().Secrets.Has(name) })
	}
}

func startAgent(t *testing.T, cfg Config, token string) (stop func()) {
	t.Helper()
	a, err := NewAgent(cfg, Options{Token: token, Log: nodetest.FailureLog(t)})
	nodetest.Must(t, err)
	return nodetest.RunInBackground(t, a)
}

// A node and an agent that miss two whole rekeys catch up without a token, and the node can read its secrets throughout.
func TestRekeyWithoutSomeMembers(t *testing.T) {
	t.Parallel()
	nodes, cfgs, stops := startThreeNodes(t)
	n1 := nodes[0]
	putSecret(t, nodes, "db")

	agent := nodetest.AgentConfig(t, "probe1", cfgs[0].Cluster.Listen)
	nodetest.Must(t, agent.Complete())
	stopAgent := startAgent(t, agent, nodetest.Token)
	nodetest.Eventually(t, "the agent reports", func() bool {
		m, _ := nodetest.MemberOf(n1, "probe1")
		return n1.members.ReportedRecently(m.ID)
	})

	before, oldKey := n1.State().Cluster, n1.dir.Key()
	stopAgent()
	stops[2]()
	for generation := 1; generation <= 2; generation++ {
		startRekey(t, n1)
		nodetest.Eventually(t, fmt.Sprint("the others finish rekey ", generation), rekeyed(n1, generation, 2))
	}

	startAgent(t, agent, "")
	n3, _ := restartNode(t, cfgs[2])
	nodetest.Eventually(t, "both catch up", func() bool {
		// The state is empty until the journal is applied, and one that has been replaced may have lost its key.
		s := n3.State()
		if _, err := n3.dir.Secret(s, "db"); err != nil && s.Index > 0 && s == n3.State() {
			t.Fatalf("at index %d: %v", s.Index, err)
		}
		return rekeyed(n3, 2, 0)() && !n3.dir.Has("spare.keys")
	})

	for id, key := range n3.State().Cluster.MemberKeys {
		if bytes.Equal(key.Public, before.MemberKeys[id].Public) {
			t.Errorf("member %s still has its first key", id)
		}
	}

	disk := datadir.New(cfgs[2].DataDir)
	nodetest.Must(t, disk.LoadKey())
	if got := disk.OldKeys(n3.State()); len(got) != 2 || !bytes.Equal(got[0], oldKey) {
		t.Errorf("the key on its disk opens %d old keys, want the two that were replaced", len(got))
	}
}

// A disk from before a rekey is shut out, even if its node is still a member. It serves on, and a new token readmits it.
func TestRekeyShutsOutAnOldDisk(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	nodes, cfgs, stops := startThreeNodes(t)
	stops[2]()

	copied := cfgs[2]
	copied.DataDir = t.TempDir()
	nodetest.Must(t, os.CopyFS(copied.DataDir, os.DirFS(cfgs[2].DataDir)))

	_, stop := restartNode(t, cfgs[2])
	token := startRekey(t, nodes[0])
	nodetest.Eventually(t, "the rekey is done", rekeyed(nodes[0], 1, 0))
	stop()

	nodetest.Must(t, copied.Complete())
	nodetest.Eventually(t, "a recovery is refused because of the key", func() bool {
		r, err := NewRecovery(t.Context(), copied, nodetest.DiscardLog())
		if err == nil { // the others did not answer in time
			r.Close()
		}
		return err != nil && strings.Contains(err.Error(), "does not accept this node's key")
	})

	n3, stop := startNode(t, copied)
	nodetest.Eventually(t, "it says that it is refused", func() bool {
		return n3.trust.IsRefused() && strings.Contains(strings.Join(n3.Cluster(t.Context()).Critical, "\n"), "do not accept each other's keys")
	})
	if n3.State().Cluster.Rekey != nil || n3.publisher.ServedIndex() == 0 {
		t.Fatal("the old disk received changes, or serves nothing")
	}
	stop()

	n3, err := New(copied, Options{Token: token, Log: nodetest.DiscardLog()})
	nodetest.Must(t, err)
	nodetest.RunInBackground(t, n3)
	nodetest.Eventually(t, "it joins again", rekeyed(n3, 1, 0))
}

// The survivor of a majority that was lost during a rekey finishes it, and the others can still return.
func TestRecoverDuringRekey(t *testing.T) {
	t.Parallel()
	nodes, cfgs, stops := startThreeNodes(t)
	putSecret(t, nodes, "db")

	startRekey(t, nodes[0])
	nodetest.Eventually(t, "the first step is over", func() bool { return nodes[0].State().Cluster.Rekey.Step != policy.RekeyMembers })
	for _, stop := range slices.Backward(stops) {
		stop()
	}

	recoverCluster(t, cfgs[0])
	n1, _ := restartNode(t, cfgs[0])
	nodetest.Eventually(t, "the survivor finishes", rekeyed(n1, 1, 0))

	n2, _ := restartNode(t, cfgs[1])
	nodetest.Eventually(t, "another node returns", func() bool { return n2.State().Epoch == 2 && rekeyed(n2, 1, 0)() })
	if value, err := n2.secret("db"); value != "value" {
		t.Errorf("secret = %q, %v; want its value", value, err)
	}
}

// A node that was off while all the others were replaced catches up without a token.
func TestAllKnownNodesAreReplaced(t *testing.T) {
	t.Parallel()
	nodes, cfgs, stops := startThreeNodes(t)
	stops[2]()

	newest := nodes[0]
	for _, name := range []string{"ns4", "ns5"} {
		cfg := nodetest.NodeConfig(t, name)
		cfg.Cluster.Bootstrap, cfg.Cluster.Join = false, []string{newest.cfg.Cluster.Listen}
		newest, _ = startNode(t, cfg)
		nodetest.Eventually(t, name+" votes", isVoter(newest, name))
	}

	for i, old := range nodes[:2] {
		member, _ := nodetest.MemberOf(newest, old.cfg.Node)
		nodetest.Eventually(t, member.Node+" is removed", func() bool {
			_, _ = newest.members.ForceRemove(t.Context(), member, change.Change{Actor: "test"}) // repeated after an election
			return newest.State().Removed.Has(member.ID)
		})
		stops[i]()
	}

	n3, _ := restartNode(t, cfgs[2])
	nodetest.Eventually(t, "the returning node follows the new ones", isVoter(n3, "ns5"))
}
