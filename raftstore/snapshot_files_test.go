package raftstore

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A raft snapshot's metadata, including the voters, is recovered from its copy or from the log. Failing that, the node
// stops voting rather than use a wrong list of voters.
func TestDamagedMeta(t *testing.T) {
	for _, c := range []struct {
		what   string
		nodes  int
		copied bool
		votes  bool
	}{{"with its copy", 3, true, true}, {"made by an earlier version", 3, false, false}, {"of a node that is alone", 1, false, true}} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			cl := newCluster(t, c.nodes, func(_ int, cfg *Config) {
				cfg.SnapshotInterval = time.Hour
				cfg.SnapshotThreshold = 1000
				cfg.TrailingLogs = 1
			})
			faulty := cl.nodes[c.nodes-1]
			put := func(name string) { // adding a member would make the cluster multi-node
				eventually(t, "a write of "+name, func() bool {
					_, err := faulty.store.Propose(t.Context(), change.Change{Request: name, Body: change.PutSecret{Secret: secrets.Secret{Name: name, Sealed: []byte{1}}}})
					return err == nil
				})
			}

			put("a")
			if err := faulty.store.running.Load().raft.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}

			put("b")
			cl.awaitConvergence()
			faulty.stop()
			faulty.cfg.Initial = faulty.store.State()

			metas := must(filepath.Glob(filepath.Join(faulty.cfg.Dir, "snapshots", "*", "meta.json")))
			if len(metas) != 1 {
				t.Fatalf("the raft snapshots are %v", metas)
			}

			was := must(os.ReadFile(metas[0]))
			harmed := bytes.Replace(was, []byte(`"Configuration"`), []byte(`"Configuratioo"`), 1)
			if !c.copied {
				harmed = []byte("{")
				if err := os.Remove(strings.Replace(metas[0], ".json", ".copy", 1)); err != nil {
					t.Fatal(err)
				}
			}

			if err := os.WriteFile(metas[0], harmed, 0o600); err != nil {
				t.Fatal(err)
			}

			faulty.start()
			if !c.votes {
				eventually(t, "it says that it may not vote", func() bool { return strings.Contains(faulty.store.Status().Problem, "may not vote") })
				return
			}

			put("c")
			if st := faulty.store.Status(); len(st.Servers) != c.nodes {
				t.Errorf("it knows of %v", st.Servers)
			}
		})
	}
}
