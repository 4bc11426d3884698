package node

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
)

// A node recovers a damaged journal from Raft's files, even with no other node running.
func TestDamagedJournalIsRecoveredFromRaft(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, stop := startNode(t, first)
	second := nodeConfig(t, "ns2", first.Cluster.Listen)
	n2, stop2 := startNode(t, second)
	eventually(t, "both vote", func() bool {
		m, ok := memberOf(n2, "ns2")
		return ok && m.Voter
	})
	at := n2.State().Index
	if _, err := n2.journal.Wait(t.Context(), at); err != nil {
		t.Fatal(err)
	}
	stop()
	stop2()
	bases, err := filepath.Glob(n2.dir.path(journalDir + "/base-*"))
	if err != nil || len(bases) == 0 {
		t.Fatal(bases, err)
	}
	for _, base := range bases {
		if err := os.WriteFile(base, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n2, _ = startNode(t, second)
	eventually(t, "it answers", func() bool { return n2.Ready() == nil })
	if s := n2.State(); s.Index < at || s.Cluster.ID != n1.State().Cluster.ID {
		t.Errorf("it is at %d, and was at %d", s.Index, at)
	}
}

// A node whose journal has lost the entries after its base does not serve the base, which may be very old.
func TestEmptiedJournal(t *testing.T) {
	first := nodeConfig(t, "ns1")
	n1, stop := startNode(t, first)
	empty := func(n *Node) {
		t.Helper()
		if _, err := n.journal.Wait(t.Context(), n.State().Index); err != nil {
			t.Fatal(err)
		}
		stop()
		logs, err := filepath.Glob(n.dir.path(journalDir + "/log-*"))
		if err != nil || len(logs) == 0 {
			t.Fatal(logs, err)
		}
		for _, log := range logs {
			if err := os.Truncate(log, 0); err != nil {
				t.Fatal(err)
			}
		}
	}
	eventually(t, "it is in its cluster", func() bool {
		_, ok := memberOf(n1, "ns1")
		return ok
	})
	at := n1.State().Index
	empty(n1)
	if j, err := openJournal(n1.dir, discardLog()); err != nil || !j.complete || j.initial.Index < at {
		t.Errorf("the only node is at %d of %d, and that is all: %v, %v", j.initial.Index, at, j.complete, err)
	}

	n1, stop = startNode(t, first)
	n2, stop2 := startNode(t, nodeConfig(t, "ns2", first.Cluster.Listen))
	eventually(t, "both vote", func() bool {
		m, ok := memberOf(n2, "ns2")
		return ok && m.Voter
	})
	stop2()
	empty(n1)
	if j, err := openJournal(n1.dir, discardLog()); err != nil || j.complete {
		t.Errorf("one of two is at %d, and that is all: %v, %v", j.initial.Index, j.complete, err)
	}
}

// A node detects that damage has cost it a state that it had served.
func TestLostJournalEntriesAreDetected(t *testing.T) {
	dir := t.TempDir()
	for i := range uint64(2) {
		j, _, err := journal.Open(filepath.Join(dir, journalDir), discardLog())
		if err != nil {
			t.Fatal(err)
		}
		j.Replace(atIndex(newTestState(3), 10+i))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := j.Run(ctx); err != nil { // flushes and returns
			t.Fatal(err)
		}
	}
	opened := func() *nodeJournal {
		n, err := openJournal(newDataDir(dir), discardLog())
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if n := opened(); !n.complete || n.initial.Index != 11 {
		t.Errorf("undamaged it is at %d, and that is all: %v", n.initial.Index, n.complete)
	}
	if err := os.WriteFile(filepath.Join(dir, journalDir, "base-000000000000000b"), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := opened()
	if n.complete || n.initial.Index != 10 {
		t.Errorf("damaged it is at %d, and that is all: %v", n.initial.Index, n.complete)
	}
	if less, again := n.recoveredPosition(policy.Position{Index: 10}), n.recoveredPosition(policy.Position{Index: 11}); less.Index != 0 || again.Index != 11 {
		t.Errorf("it is as far as %v, and later as %v", less, again)
	}
}
