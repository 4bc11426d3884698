package datadir

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/policy"
)

// A node detects that damage has cost it a state that it had served.
func TestLostJournalEntriesAreDetected(t *testing.T) {
	dir := t.TempDir()
	for i := range uint64(2) {
		j, _, err := journal.Open(filepath.Join(dir, JournalDir), nodetest.DiscardLog())
		if err != nil {
			t.Fatal(err)
		}

		j.Replace(nodetest.AtIndex(nodetest.State(3), 10+i))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := j.Run(ctx); err != nil { // flushes and returns
			t.Fatal(err)
		}
	}

	opened := func() *Journal {
		n, err := OpenJournal(New(dir), nodetest.DiscardLog())
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if n := opened(); !n.Complete || n.Initial.Index != 11 {
		t.Errorf("undamaged it is at %d, and that is all: %v", n.Initial.Index, n.Complete)
	}
	if err := os.WriteFile(filepath.Join(dir, JournalDir, "base-000000000000000b"), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}

	n := opened()
	if n.Complete || n.Initial.Index != 10 {
		t.Errorf("damaged it is at %d, and that is all: %v", n.Initial.Index, n.Complete)
	}
	if less, again := n.RecoveredPosition(policy.Position{Index: 10}), n.RecoveredPosition(policy.Position{Index: 11}); less.Index != 0 || again.Index != 11 {
		t.Errorf("it is as far as %v, and later as %v", less, again)
	}
}
