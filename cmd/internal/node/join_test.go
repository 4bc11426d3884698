package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Each misconfigured start fails with a message that gives the remedy, and leaves the cluster unchanged.
func TestMisconfiguredStarts(t *testing.T) {
	tier.Gate(t)
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	nodetest.Eventually(t, "the cluster is there and hears itself", func() bool {
		m, ok := nodetest.MemberOf(n1, "ns1")
		return ok && n1.members.ReportedRecently(m.ID)
	})

	for name, c := range map[string]struct {
		cfg   func() Config
		token string
		kind  apierr.Kind
		want  string
	}{
		"another token": {func() Config { return nodetest.NodeConfig(t, "ns2", first.Cluster.Listen) }, "wrong-token-0123456789", apierr.Invalid, "does not accept this join token"},
		"no token":      {func() Config { return nodetest.NodeConfig(t, "ns2", first.Cluster.Listen) }, "", apierr.Invalid, "MERIDIAN_TOKEN"},
		"neither way": {func() Config {
			c := nodetest.NodeConfig(t, "ns2")
			c.Cluster.Bootstrap = false
			return c
		}, nodetest.Token, apierr.Invalid, "set cluster.bootstrap: true"},
		"a token too short": {func() Config { return nodetest.NodeConfig(t, "ns9") }, "x7Qz1", "", "at least 8"},
		"a directory not empty": {func() Config {
			c := nodetest.NodeConfig(t, "ns9")
			if err := os.WriteFile(filepath.Join(c.DataDir, "notes.txt"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			return c
		}, nodetest.Token, apierr.Conflict, "notes.txt"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := c.cfg()
			err := runUntilError(t, cfg, c.token)
			if !strings.Contains(err.Error(), c.want) || (c.kind != "" && apierr.KindOf(err) != c.kind) {
				t.Errorf("%v (%v), want %q", err, apierr.KindOf(err), c.want)
			}
			if c.token != "" && strings.Contains(err.Error(), c.token) {
				t.Error("the reason repeats the token")
			}

			for _, f := range []string{datadir.ServerIDFile, datadir.ClusterIDFile, datadir.ClusterKeyFile} {
				if _, err := os.Stat(filepath.Join(cfg.DataDir, f)); !errors.Is(err, os.ErrNotExist) {
					t.Errorf("it has left %s behind", f)
				}
			}
		})
	}

	t.Run("a label in use", func(t *testing.T) {
		n, stop := startNode(t, nodetest.NodeConfig(t, "ns1", first.Cluster.Listen)) // it could be ns1 with a wiped disk, so it keeps trying for a while
		nodetest.Eventually(t, "it says why it does not join", func() bool {
			return strings.Contains(n.Cluster(t.Context()).Problem, `a node "ns1" is in the cluster and alive`)
		})

		err := apierr.Errorf(apierr.Conflict, "in use")
		if n.members.ShouldStopJoining(err, time.Now()) || !n.members.ShouldStopJoining(err, time.Now().Add(-membership.LabelConflictTimeout-time.Second)) {
			t.Error("it gives up at once, or never")
		}
		if n.Ready() == nil || n.members.RaftStore() != nil {
			t.Error("it acts as a member")
		}
		stop()
	})

	if s := n1.State(); s.Members.Len() != 1 {
		t.Errorf("the cluster has %d members after that", s.Members.Len())
	}
}

// A former member of one cluster keeps serving its state, and does not join another cluster.
func TestSecondClusterIsRefused(t *testing.T) {
	first, second := nodetest.NodeConfig(t, "ns1"), nodetest.NodeConfig(t, "other")
	n1, stop := startNode(t, first)
	n2, _ := startNode(t, second)
	nodetest.Eventually(t, "both clusters are there", func() bool { return n1.Ready() == nil && n2.Ready() == nil && n1.State().Cluster.ID != "" })
	was := n1.State()

	at := was.Index
	if _, err := n1.journal.Wait(t.Context(), at); err != nil {
		t.Fatal(err)
	}

	stop()
	if err := os.RemoveAll(n1.dir.Path(datadir.RaftDir)); err != nil {
		t.Fatal(err)
	}

	first.Cluster.Bootstrap, first.Cluster.Join = false, []string{second.Cluster.Listen}
	n1, _ = startNode(t, first)
	nodetest.Eventually(t, "it says why it does not join", func() bool {
		return strings.Contains(n1.Cluster(t.Context()).Problem, "the data on this node's disk belongs to cluster "+was.Cluster.ID)
	})
	nodetest.Eventually(t, "it answers by what it has, which nobody calls out of date", func() bool { return n1.Ready() == nil })

	if s := n1.State(); s.Cluster.ID != was.Cluster.ID || s.Index < at {
		t.Errorf("it serves cluster %s at %d", s.Cluster.ID, s.Index)
	}

	b, err := n1.dir.Read(datadir.ClusterIDFile)
	if err != nil || string(b) != was.Cluster.ID {
		t.Errorf("its keys are of cluster %s now, %v", b, err)
	}
}

// The first state that a new or returning node serves is no older than the cluster's when it started. A new node
// journals nothing older either.
func TestStartingNodeServesNoStaleState(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	startNode(t, nodetest.NodeConfig(t, "ns3", first.Cluster.Listen))
	nodetest.Eventually(t, "there are two voters", isVoter(n1, "ns3"))

	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	for _, how := range []string{"new", "away"} {
		was := commitChanges(t, n1, 200)
		started := time.Now()
		n2, stop := startNode(t, second)
		nodetest.Eventually(t, "it is ready", func() bool { return n2.Ready() == nil })
		began, err := n2.publisher.Wait(t.Context(), 0) // the first publication
		nodetest.Must(t, err)

		// On a slow machine, a returning node rightly stops waiting and serves its stored state. TestCatchUp covers that.
		gaveUp := how == "away" && began.Sub(started) >= time.Second
		if current, err := n2.publisher.Wait(t.Context(), was); err != nil || (!current.Equal(began) && !gaveUp) {
			t.Errorf("%s: its first publication lacks change %d, which was there when it started (%v)", how, was, err)
		}
		if _, err := n2.journal.Wait(t.Context(), was); err != nil {
			t.Fatal(err)
		}

		files, err := os.ReadDir(n2.dir.Path(datadir.JournalDir))
		if err != nil {
			t.Fatal(err)
		}

		for _, f := range files {
			var index uint64
			if _, err := fmt.Sscanf(f.Name(), "base-%016x", &index); err == nil && how == "new" && index < was {
				t.Errorf("its journal has a state of change %d", index)
			}
		}

		nodetest.Eventually(t, "it votes", isVoter(n1, "ns2"))
		stop()
	}
}

// A first node that has lost its disk creates no second cluster, despite bootstrap: true.
func TestALostFirstNodeMakesNoSecondCluster(t *testing.T) {
	first, second := nodetest.NodeConfig(t, "ns1"), nodetest.NodeConfig(t, "ns2")
	second.Cluster.Bootstrap, second.Cluster.Join = false, []string{first.Cluster.Listen}
	n1, stop := startNode(t, first)
	n2, _ := startNode(t, second)
	startNode(t, nodetest.NodeConfig(t, "ns3", first.Cluster.Listen))
	nodetest.Eventually(t, "there are three voters", func() bool { return isVoter(n1, "ns2")() && isVoter(n2, "ns3")() })
	cluster := n1.State().Cluster.ID
	stop()

	t.Run("it says how to go on", func(t *testing.T) {
		lost := first
		lost.DataDir = t.TempDir()
		lost.Cluster.Advertise = "192.0.2.1:7300" // not loopback, so it listens for an existing cluster first; never announced
		err := runUntilError(t, lost, nodetest.Token)
		if apierr.KindOf(err) != apierr.Conflict || !strings.Contains(err.Error(), "of cluster "+cluster) || !strings.Contains(err.Error(), "cluster.join") {
			t.Errorf("bootstrapping again: got %v, want a conflict that names cluster %s and cluster.join", err, cluster)
		}
	})
	t.Run("it joins the configured cluster", func(t *testing.T) {
		first.DataDir, first.Cluster.Join = t.TempDir(), []string{second.Cluster.Listen}
		n1, _ := startNode(t, first)
		nodetest.Eventually(t, "it is ready", func() bool { return n1.Ready() == nil })
		if id := n1.State().Cluster.ID; id != cluster {
			t.Errorf("it is in the cluster %s, not %s", id, cluster)
		}
	})
}
