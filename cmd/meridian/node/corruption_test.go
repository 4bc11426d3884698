package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodetest"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/secrets"
)

// rewriteJournal edits the state in a stopped node's journal, keeping its index and giving it valid checksums.
func rewriteJournal(t *testing.T, dir string, edit func(*policy.State)) {
	t.Helper()
	_, s, err := journal.Open(dir, nodetest.DiscardLog())
	nodetest.Must(t, err)
	s = s.Clone()
	edit(s)
	nodetest.Must(t, os.RemoveAll(dir))
	nodetest.Must(t, os.Mkdir(dir, 0o700))
	f, err := os.Create(filepath.Join(dir, fmt.Sprintf("base-%016x", s.Index)))
	nodetest.Must(t, err)
	nodetest.Must(t, change.WriteState(f, s))
	nodetest.Must(t, f.Close())
}

// A node whose state is well-formed but differs from the others' replaces it with theirs.
func TestDivergedNodeRejoins(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	old := nodes[1].id.Get()
	stops[1]()
	rewriteJournal(t, nodes[1].dir.Path(datadir.JournalDir), func(s *policy.State) { s.Secrets.Set("wrong", secrets.Secret{Name: "wrong", Sealed: []byte("x")}) })
	n2, stop := restartNode(t, cfgs[1])
	nodetest.Eventually(t, "it begins with what it has", func() bool { return n2.State().Secrets.Has("wrong") })
	nodetest.Eventually(t, "others see who is wrong", func() bool {
		return slices.ContainsFunc(nodes[0].Cluster(t.Context()).Warnings, func(w string) bool { return strings.Contains(w, "wrong: ns2.") })
	})
	nodetest.Eventually(t, "it votes under another id", rejoinedAs(nodes[0], "ns2", old))

	same := func() bool {
		hashes := map[string]bool{}
		for _, m := range nodes[0].Cluster(t.Context()).Members {
			hashes[fmt.Sprint(m.Applied, m.Hash)] = true
		}
		return len(hashes) == 1
	}

	nodetest.Eventually(t, "all have the same", same)
	if n2.State().Secrets.Has("wrong") {
		t.Error("it still has what was wrong")
	}

	nodetest.Eventually(t, "it is ready", func() bool { return n2.Ready() == nil })
	at := n2.State().Index
	if _, err := n2.journal.Wait(t.Context(), at); err != nil {
		t.Fatal(err)
	}

	stop()
	if _, s, err := journal.Open(n2.dir.Path(datadir.JournalDir), nodetest.DiscardLog()); err != nil || s == nil || s.Index < at || s.Secrets.Has("wrong") {
		t.Errorf("its journal still has what was wrong, or nothing: %v", err)
	}
}
