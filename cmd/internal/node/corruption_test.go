package node

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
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

// A node that is ahead of a restored majority takes over their state without a restart, and says what it has lost.
func TestNodeAheadStartsOver(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	hash := sha256.Sum256([]byte("leaked"))
	leaked := policy.Token{ID: hex.EncodeToString(hash[:4]), Name: "leaked", Hash: hash[:], Role: policy.RoleViewer}
	commit := func(b change.Body) {
		nodetest.Eventually(t, "a change is committed", func() bool {
			_, err := nodes[0].Propose(t.Context(), change.Change{Request: change.KindOf(b), Actor: "test", Body: b})
			return err == nil
		})
	}
	commit(change.PutToken{Token: leaked})

	snapshots := t.TempDir()
	for i := 1; i < 3; i++ {
		stops[i]()
		_ = os.Remove(nodes[i].dir.Path(policy.SocketName)) // which cannot be copied
		nodetest.Must(t, os.CopyFS(filepath.Join(snapshots, cfgs[i].Node), os.DirFS(cfgs[i].DataDir)))
		nodes[i], stops[i] = restartNode(t, cfgs[i])
	}

	commit(change.DeleteToken{ID: leaked.ID})
	for _, stop := range stops {
		stop()
	}

	for i := 1; i < 3; i++ {
		nodetest.Must(t, os.RemoveAll(cfgs[i].DataDir))
		nodetest.Must(t, os.Rename(filepath.Join(snapshots, cfgs[i].Node), cfgs[i].DataDir))
		nodes[i], _ = restartNode(t, cfgs[i])
	}
	nodetest.Eventually(t, "the restored nodes have a leader", func() bool { return nodes[1].leaders.LeaderID() != "" })

	restartNode(t, cfgs[0])
	nodetest.Eventually(t, "it has the others' state, and names the loss", func() bool {
		c := nodes[1].Cluster(t.Context())
		differs := slices.ContainsFunc(c.Members, func(m policy.MemberStatus) bool { return m.Hash != c.Members[0].Hash || m.Published.Index != m.Applied })
		return !differs && strings.Contains(strings.Join(c.Critical, "\n"), "the revocation of token "+leaked.ID)
	})

	kept, _ := filepath.Glob(filepath.Join(cfgs[0].DataDir, datadir.KeptPrefix+"*", "journal.before"))
	if len(kept) != 1 {
		t.Fatalf("got the kept journals %q, want one", kept)
	}
	if _, s, err := journal.Open(kept[0], nodetest.DiscardLog()); err != nil || s == nil || s.Tokens.Has(leaked.ID) {
		t.Errorf("the kept journal lacks the revocation; error %v", err)
	}
}
