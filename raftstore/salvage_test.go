package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// After the other nodes are lost, a node's whole log is salvaged, and a single-node cluster continues from it.
func TestRecover(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	last := c.followers()[0]
	last.write("a")
	c.awaitConvergence()

	for _, nd := range c.nodes { // stop the others, so that the next entry is never committed
		if nd != last {
			nd.stop()
		}
	}

	// The test opens the log itself, because a running store closes it whenever it restarts Raft.
	last.stop()
	d := must(openDisk(last.cfg.Dir))
	if _, err := Salvage(last.cfg.Dir, nil, discardLogger()); !errors.Is(err, errLocked) {
		t.Fatalf("a log that is open is salvaged: %v", err)
	}

	end := must(d.LastIndex()) + 1
	if err := errors.Join(d.StoreLog(&raft.Log{Index: end, Term: 99, Type: raft.LogCommand, Data: encoded(putMember("", "tail"))}), d.Close()); err != nil {
		t.Fatal(err)
	}

	r := must(Salvage(last.cfg.Dir, nil, discardLogger()))
	defer r.Close()

	if _, err := openDisk(last.cfg.Dir); !errors.Is(err, errLocked) {
		t.Errorf("the log can be opened while its remains are in use: %v", err)
	}
	if r.Short != nil || r.State.Index != end || !r.State.Members.Has("a") || !r.State.Members.Has("tail") {
		t.Fatalf("salvaged up to %d of %d: %v", r.State.Index, end, r.Short)
	}

	s := r.State.Clone()
	s.Epoch, s.Index = s.Epoch+1, 2_000_000
	last.cfg.Dir = t.TempDir()
	last.cfg.Initial = s
	last.cfg.ServerID = "n9"

	if err := BootstrapFromState(last.cfg.Dir, "n9", last.cfg.LocalAddr, s, discardLogger()); err != nil {
		t.Fatal(err)
	}

	last.start()
	last.write("b")
	if now := last.store.State(); now.Epoch != s.Epoch || now.Index <= s.Index || !now.Members.Has("tail") || !now.Members.Has("b") {
		t.Errorf("it is at %v after %v", now.Position(), s.Position())
	}
}

// Salvage stops at the damage, and reports it.
func TestSalvageOfDamage(t *testing.T) {
	c := newCluster(t, 1)
	nd := c.nodes[0]
	nd.write("right")
	journal := nd.store.State()
	nd.write("later")
	nd.stop()
	editLogOnDisk(t, nd.cfg.Dir, replaceText("later", "wrong"))
	r := must(Salvage(nd.cfg.Dir, journal, discardLogger()))
	r.Close()

	if r.Short == nil || r.State.Index < journal.Index || r.State.Members.Has("wrong") {
		t.Errorf("salvaged up to %d: %v", r.State.Index, r.Short)
	}

	for what, spoil := range map[string]func(string) error{
		"raft.db is damaged": func(f string) error { return os.WriteFile(f, make([]byte, 1<<16), 0o600) },
		"raft.db is gone":    os.Remove,
		"all is gone":        func(f string) error { return os.RemoveAll(filepath.Dir(f)) },
	} {
		if err := spoil(filepath.Join(nd.cfg.Dir, "raft.db")); err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		r := must(Salvage(nd.cfg.Dir, journal, discardLogger()))
		r.Close()
		if r.Short == nil || r.State.Position() != journal.Position() {
			t.Errorf("%s: salvaged up to %d: %v", what, r.State.Index, r.Short)
		}
	}
}
