package node

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// With any one file damaged in any way, a node starts without a token under its old ID, serves, votes and has the
// cluster key.
func TestOneDamagedFile(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	n1 := nodes[0]
	n2 := nodes[1]
	stop := stops[1]
	old := n2.id.Get()
	key := n1.dir.Key()
	var files []string
	nodetest.Must(t, filepath.WalkDir(n2.cfg.DataDir, func(path string, d fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".new") {
			return nil // the running node is about to rename it
		}

		name := strings.TrimPrefix(path, n2.cfg.DataDir+"/")
		if err == nil && d.Type().IsRegular() && !strings.HasPrefix(name, datadir.JournalDir) && !strings.HasPrefix(name, datadir.HistoryDir) && !strings.HasPrefix(name, "raft/raft.db") && name != "raft/clock" && name != crashloop.File {
			files = append(files, name)
		}
		return err
	}))

	if len(files) < 9 {
		t.Fatalf("the node has %q", files)
	}

	for _, file := range files {
		for how, damage := range nodetest.Damages {
			stop()
			damage(t, n2.dir.Path(file))
			n2, stop = restartNode(t, cfgs[1])
			what := file + " " + how
			nodetest.Eventually(t, what+": it is ready", func() bool { return n2.Ready() == nil })

			nodetest.Eventually(t, what+": it votes as before", func() bool {
				store := n2.members.RaftStore()
				m, _ := nodetest.MemberOf(n1, "ns2")
				return store != nil && store.Status().Leader != "" && n2.id.Get() == old && m.ID == old && m.Voter
			})
			nodetest.Eventually(t, what+": it has the cluster's key", func() bool { return bytes.Equal(n2.dir.Key(), key) })
		}
	}
}

// A lone node that has lost Raft's log keeps serving and names the command that repairs it, which works.
func TestAloneWithoutItsLog(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "it is ready", func() bool { return n.Ready() == nil })
	commitChanges(t, n, 1)

	for _, how := range []string{"missing", "cut off"} {
		stop()
		nodetest.Damages[how](t, n.dir.Path(datadir.RaftDir+"/raft.db"))
		n, stop = restartNode(t, cfg)
		nodetest.Eventually(t, how+": it says what helps", func() bool {
			return strings.Contains(strings.Join(n.Cluster(t.Context()).Critical, "\n"), "meridian recover")
		})
		nodetest.Eventually(t, how+": it answers", func() bool { return n.Ready() == nil })
		stop()
		recoverCluster(t, cfg)
		n, stop = restartNode(t, cfg)
		nodetest.Eventually(t, how+": it takes changes again", func() bool { return n.Ready() == nil && n.leaders.Leaderless() == 0 })
		commitChanges(t, n, 1)
	}
}

// A node that has also lost its journal knows no members, and finds them through cluster.join.
func TestWithoutLogAndJournal(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	old := nodes[1].id.Get()
	stops[1]()
	nodetest.Must(t, os.RemoveAll(nodes[1].dir.Path(datadir.JournalDir)))
	nodetest.Damages["cut off"](t, nodes[1].dir.Path(datadir.RaftDir+"/raft.db"))
	n, _ := restartNode(t, cfgs[1])
	nodetest.Eventually(t, "it votes under another id", rejoinedAs(nodes[0], "ns2", old))
	nodetest.Eventually(t, "it answers", func() bool { return n.Ready() == nil })
}

// A node recovers a damaged journal from Raft's files, even with no other node running.
func TestDamagedJournalIsRecoveredFromRaft(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, stop := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	n2, stop2 := startNode(t, second)
	nodetest.Eventually(t, "both vote", func() bool {
		m, ok := nodetest.MemberOf(n2, "ns2")
		return ok && m.Voter
	})

	at := n2.State().Index
	if _, err := n2.journal.Wait(t.Context(), at); err != nil {
		t.Fatal(err)
	}

	stop()
	stop2()
	bases, err := filepath.Glob(n2.dir.Path(datadir.JournalDir + "/base-*"))
	if err != nil || len(bases) == 0 {
		t.Fatalf("listing the base files of the journal: got %q, error %v; want at least one", bases, err)
	}

	for _, base := range bases {
		if err := os.WriteFile(base, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	n2, _ = startNode(t, second)
	nodetest.Eventually(t, "it answers", func() bool { return n2.Ready() == nil })
	if s := n2.State(); s.Index < at || s.Cluster.ID != n1.State().Cluster.ID {
		t.Errorf("it is at %d, and was at %d", s.Index, at)
	}
}

// A node whose journal has lost the entries after its base does not serve the base, which may be very old.
func TestEmptiedJournal(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, stop := startNode(t, first)
	empty := func(n *Node) {
		t.Helper()
		if _, err := n.journal.Wait(t.Context(), n.State().Index); err != nil {
			t.Fatal(err)
		}

		stop()
		logs, err := filepath.Glob(n.dir.Path(datadir.JournalDir + "/log-*"))
		if err != nil || len(logs) == 0 {
			t.Fatalf("listing the log files of the journal: got %q, error %v; want at least one", logs, err)
		}

		for _, log := range logs {
			if err := os.Truncate(log, 0); err != nil {
				t.Fatal(err)
			}
		}
	}
	nodetest.Eventually(t, "it is in its cluster", func() bool {
		_, ok := nodetest.MemberOf(n1, "ns1")
		return ok
	})
	at := n1.State().Index
	empty(n1)
	if j, err := datadir.OpenJournal(n1.dir, nodetest.DiscardLog()); err != nil || !j.Complete || j.Initial.Index < at {
		t.Errorf("the only node is at %d of %d, and that is all: %v, %v", j.Initial.Index, at, j.Complete, err)
	}

	n1, stop = startNode(t, first)
	n2, stop2 := startNode(t, nodetest.NodeConfig(t, "ns2", first.Cluster.Listen))
	nodetest.Eventually(t, "both vote", func() bool {
		m, ok := nodetest.MemberOf(n2, "ns2")
		return ok && m.Voter
	})
	stop2()
	empty(n1)
	if j, err := datadir.OpenJournal(n1.dir, nodetest.DiscardLog()); err != nil || j.Complete {
		t.Errorf("one of two is at %d, and that is all: %v, %v", j.Initial.Index, j.Complete, err)
	}
}
