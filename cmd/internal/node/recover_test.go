package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// recoverCluster recovers a cluster from a stopped node.
func recoverCluster(t *testing.T, cfg Config) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}

	r, err := NewRecovery(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	if err := r.Run(); err != nil {
		t.Fatal(err)
	}
}

// expectRecoveryRefused checks that recovery of a node is refused with an error that contains why.
func expectRecoveryRefused(t *testing.T, cfg Config, why string) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}

	r, err := NewRecovery(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err == nil {
		r.Close()
	}
	if err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("it says %v, not %q", err, why)
	}
}

// recoveryTime returns the time at which the audit log has a recovery.
func recoveryTime(t *testing.T, s *policy.State) time.Time {
	t.Helper()
	for _, record := range s.Audit.All {
		if entry, err := record.Decode(); err == nil && entry.Kind == change.KindOf(change.RecoverCluster{}) {
			return time.Unix(0, entry.Clock)
		}
	}

	t.Fatal("the audit log has no recovery")
	return time.Time{}
}

// One of three nodes survives. It continues as a cluster of its own with all its data, and another node joins it.
func TestRecoverOneOfThree(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, stop1 := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	_, stop2 := startNode(t, second)
	n3, stop3 := startNode(t, nodetest.NodeConfig(t, "ns3", first.Cluster.Listen))
	nodetest.Eventually(t, "three vote", func() bool { return isVoter(n1, "ns2")() && isVoter(n1, "ns3")() && n3.Ready() == nil })
	last := commitChanges(t, n1, 20)
	nodetest.Eventually(t, "the first has them", func() bool { return n1.State().Index >= last })
	was := n1.State()
	expectRecoveryRefused(t, first, "stop the node first")
	stop1()
	stopped := time.Now()
	expectRecoveryRefused(t, first, "recovery is not needed: 3 of 3")
	stop3()
	expectRecoveryRefused(t, first, "recovery is not needed: 2 of 3")
	stop2()
	recoverCluster(t, first)
	expectRecoveryRefused(t, first, "is already recovered")

	n1, stop1 = startNode(t, first)
	nodetest.Eventually(t, "it is ready", func() bool { return n1.Ready() == nil })
	now := n1.State()
	if now.Epoch != was.Epoch+1 || now.Index <= was.Index || now.Secrets.Sum() != was.Secrets.Sum() || now.Members.Len() != 1 {
		t.Errorf("it has epoch %d, index %d and %d members after epoch %d, index %d", now.Epoch, now.Index, now.Members.Len(), was.Epoch, was.Index)
	}
	if at := recoveryTime(t, now); at.Before(stopped) {
		t.Errorf("the recovery is dated %v, before the node stopped at %v", at, stopped)
	}
	commitChanges(t, n1, 1)
	fresh := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	n2, _ := startNode(t, fresh)
	nodetest.Eventually(t, "another joins, and votes", isVoter(n1, "ns2"))
	nodetest.Eventually(t, "it is ready", func() bool { return n2.Ready() == nil })
	stop1()
	expectRecoveryRefused(t, first, "recovery is not needed")
}

// Wherever a recovery is interrupted, the node starts, either unchanged or recovered.
func TestRecoveryIsCutOff(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "it is ready", func() bool { return n.Ready() == nil })
	commitChanges(t, n, 3)
	stop()

	k := datadir.New(cfg.DataDir)
	if err := os.MkdirAll(k.Path(filepath.Join(datadir.RecoveringDir, datadir.RaftDir)), 0o700); err != nil { // an incomplete recovery
		t.Fatal(err)
	}

	for cut := range 7 {
		was := n.State().Epoch
		recoverCluster(t, cfg)
		made := datadir.New(k.Path(datadir.RecoveredDir))
		for i, part := range []string{datadir.RaftDir, datadir.TLSDir, datadir.JournalDir} { // perform the first cut steps of the swap
			if cut > 2*i {
				nodetest.Must(t, os.Rename(k.Path(part), made.Path(part+".before")))
			}
			if cut > 2*i+1 {
				nodetest.Must(t, os.Rename(made.Path(part), k.Path(part)))
			}
		}

		n, stop = startNode(t, cfg)
		nodetest.Eventually(t, "it leads", func() bool { return n.members.RaftStore() != nil && n.leaders.Leaderless() == 0 })
		commitChanges(t, n, 1)
		if s := n.State(); s.Epoch != was+1 || !s.Secrets.Has("s2") {
			t.Errorf("cut off after %d steps: epoch %d after %d", cut, s.Epoch, was)
		}
		stop()
	}
}

// A node that runs as its own user can read the files that root has recovered.
func TestRecoveredFilesAreTheNodes(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root gives files away")
	}

	const nobody = 65534
	cfg := nodetest.NodeConfig(t, "ns1")
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "it is ready", func() bool { return n.Ready() == nil })
	stop()
	give := func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, nobody, nobody))
	}
	nodetest.Must(t, filepath.WalkDir(cfg.DataDir, give))
	recoverCluster(t, cfg)

	nodetest.Must(t, filepath.WalkDir(cfg.DataDir, func(path string, d fs.DirEntry, err error) error {
		nodetest.Must(t, err)
		info, err := d.Info()
		nodetest.Must(t, err)
		if info.Sys().(*syscall.Stat_t).Uid != nobody {
			t.Errorf("%s belongs to root", path)
		}
		return nil
	}))
}

// A recovery that lacks files reports which, and changes nothing.
func TestRecoverNeedsItsFiles(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	expectRecoveryRefused(t, cfg, "there is no node data")
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "it is ready", func() bool { return n.Ready() == nil })
	stop()
	nodetest.Must(t, os.Remove(filepath.Join(cfg.DataDir, datadir.ClusterKeyFile)))
	expectRecoveryRefused(t, cfg, "copy cluster.key from any other node")
	agent := nodetest.NodeConfig(t, "ns1", cfg.Cluster.Listen)
	agent.Role = RoleAgent
	agent.DNS = DNS{}
	agent.API = API{}
	expectRecoveryRefused(t, agent, "is an agent")
}

// Two of five nodes survive. One is recovered, and the other joins it automatically while it keeps serving. So do the
// nodes that return with their old data, although they would be a majority of the old cluster.
func TestOthersJoinWhatWasRecovered(t *testing.T) {
	tier.Long(t, "a rarer case of TestRecoverOneOfThree, and as slow")
	first := nodetest.NodeConfig(t, "ns1")
	nodes := []*Node{}
	cfgs := []Config{}
	stops := []func(){}

	for i := range 5 {
		cfg := first
		if i > 0 {
			cfg = nodetest.NodeConfig(t, fmt.Sprintf("ns%d", i+1), first.Cluster.Listen)
		}
		n, stop := startNode(t, cfg)
		nodes = append(nodes, n)
		cfgs = append(cfgs, cfg)
		stops = append(stops, stop)
	}

	for i := range 4 {
		nodetest.Eventually(t, "all vote", isVoter(nodes[0], cfgs[i+1].Node))
	}

	commitChanges(t, nodes[0], 3)
	nodetest.Eventually(t, "the second has them", func() bool { return nodes[1].State().Secrets.Has("s2") && nodes[1].Ready() == nil })
	for i := 4; i >= 2; i-- {
		stops[i]()
	}

	stops[0]()
	recoverCluster(t, first)
	n1, _ := startNode(t, first)
	client := &dns.Client{Timeout: nodetest.Patience}
	nodetest.Eventually(t, "the other that is left votes in the recovered cluster", func() bool {
		if _, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeA), nodes[1].cfg.DNS.Listen[0]); err != nil {
			t.Fatalf("it answers nobody: %v", err)
		}
		return isVoter(n1, "ns2")() && nodes[1].State().Position() == n1.State().Position()
	})

	for i := 2; i < 5; i++ {
		nodes[i], _ = restartNode(t, cfgs[i])
	}

	for i := 2; i < 5; i++ {
		nodetest.Eventually(t, "it has come back", func() bool {
			return isVoter(n1, cfgs[i].Node)() && nodes[i].Ready() == nil && nodes[i].State().Epoch == 2
		})
	}

	if s := n1.State(); s.Members.Len() != 5 || !s.Secrets.Has("s2") {
		t.Errorf("%d members", s.Members.Len())
	}
}

// Two nodes of one cluster are each recovered. They stay separate, and the one that can reach the other raises an
// alarm.
func TestRecoveredTwice(t *testing.T) {
	tier.Long(t, "a rarer case of TestRecoverOneOfThree, and as slow")
	nodes, cfgs, stops := startThreeNodes(t)
	commitChanges(t, nodes[0], 3)
	for _, stop := range slices.Backward(stops) {
		stop()
	}

	recoverCluster(t, cfgs[0])
	recoverCluster(t, cfgs[1])
	var two []*Node
	for i := range 2 {
		n, _ := restartNode(t, cfgs[i])
		two = append(two, n)
	}

	for i, n := range two {
		nodetest.Eventually(t, "it is ready", func() bool { return n.Ready() == nil })
		commitChanges(t, n, 4+i)
	}

	nodetest.Eventually(t, "the second says that there is another cluster", func() bool {
		return strings.Contains(strings.Join(two[1].Cluster(t.Context()).Warnings, "\n"), "ns1 at "+cfgs[0].Cluster.Listen+" is in another cluster")
	})

	for i, n := range two {
		if s := n.State(); s.Members.Len() != 1 || s.Secrets.Len() != 4+i {
			t.Errorf("%s has %d members and %d secrets", n.cfg.Node, s.Members.Len(), s.Secrets.Len())
		}
	}
}
