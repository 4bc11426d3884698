package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// editLogOnDisk rewrites the encoded entries in raft.db. If edit returns nil, the entry is unchanged.
func editLogOnDisk(t *testing.T, dir string, edit func(index uint64, value []byte) []byte) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, "raft.db"), 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}

	err = db.Update(func(tx *bbolt.Tx) error {
		logs := tx.Bucket([]byte("logs"))
		edited := map[string][]byte{}
		_ = logs.ForEach(func(key, value []byte) error {
			if next := edit(binary.BigEndian.Uint64(key), bytes.Clone(value)); next != nil {
				edited[string(key)] = next
			}
			return nil
		})

		for key, value := range edited {
			if err := logs.Put([]byte(key), value); err != nil {
				return err
			}
		}
		return nil
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// Whichever byte of an entry is damaged on disk, reading it returns the original entry or an error.
func TestDamageToAnyByteIsDetected(t *testing.T) {
	dir := t.TempDir()
	stored := []*raft.Log{
		{Index: 1, Term: 300, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "192.0.2.1:1"}}})},
		{Index: 2, Term: 300, Type: raft.LogCommand, Data: encoded(putMember("r", "x")), AppendedAt: time.Now()},
		{Index: 3, Term: 301, Type: raft.LogBarrier, AppendedAt: time.Now()},
	}

	d := must(openDisk(dir))
	if err := errors.Join(d.StoreLogs(stored), d.Close()); err != nil {
		t.Fatal(err)
	}

	values := map[uint64][]byte{}
	editLogOnDisk(t, dir, func(index uint64, value []byte) []byte {
		values[index] = value
		return nil
	})

	found := 0
	for i, want := range stored {
		for at := range values[want.Index] {
			editLogOnDisk(t, dir, func(index uint64, _ []byte) []byte {
				value := bytes.Clone(values[index])
				if index == want.Index {
					value[at] ^= 1 << (at % 8)
				}
				return value
			})

			d := logFile{must(raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "raft.db"), NoSync: true}))}
			var got raft.Log
			err := d.GetLog(want.Index, &got)
			_ = d.Close()

			switch {
			case errors.As(err, new(*corruptEntryError)):
				found++
			case err != nil:
				t.Errorf("byte %d of entry %d: %v", at, i+1, err)
			case got.Index != want.Index || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data):
				t.Errorf("with byte %d damaged, entry %d is read as %+v", at, i+1, got)
			}
		}
	}

	if found < len(stored[1].Data) {
		t.Errorf("%d damaged bytes were found", found)
	}
}

// restartWithDamage stops a node, edits its log on disk, and restarts it with its last state as the journal.
func (nd *testNode) restartWithDamage(edit func(index uint64, value []byte) []byte) {
	nd.t.Helper()
	nd.stop()
	nd.cfg.Initial = nd.store.State()
	editLogOnDisk(nd.t.(*testing.T), nd.cfg.Dir, edit)
	nd.start()
}

// replaceText returns an edit that replaces old with a text of the same length in every entry.
func replaceText(old, text string) func(uint64, []byte) []byte {
	return func(_ uint64, value []byte) []byte { return bytes.ReplaceAll(value, []byte(old), []byte(text)) }
}

// A damaged entry reaches neither the state nor nodes that replicate from this one. The node continues from its
// journal, as the same member.
func TestDamagedEntryDoesNotSpread(t *testing.T) {
	c := newCluster(t, 3)
	c.nodes[0].write("right")
	c.nodes[0].write("later")
	c.awaitConvergence()
	faulty := c.followers()[0]
	faulty.restartWithDamage(replaceText("right", "wrong"))
	eventually(t, "the node to follow again", func() bool { return faulty.store.Status().Problem == "" && faulty.store.Status().Leader != "" })
	faulty.write("after")
	c.awaitConvergence()

	if s := faulty.store.State(); !s.Members.Has("right") || s.Members.Has("wrong") {
		t.Error("what was damaged came into the state")
	}

	eventually(t, "the node to lead", func() bool {
		if l := c.leader(); l != faulty {
			_ = l.store.running.Load().raft.LeadershipTransferToServer(raft.ServerID(faulty.cfg.ServerID), raft.ServerAddress(faulty.cfg.LocalAddr)).Error()
		}
		return faulty.store.Status().Role == "leader"
	})

	fresh := c.addNonvoter()
	eventually(t, "a new node to have all", func() bool { return fresh.store.State().Members.Has("after") })
	if s := fresh.store.State(); !s.Members.Has("right") || s.Members.Has("wrong") {
		t.Error("what was damaged came to a new node")
	}
}

// An earlier version stored entries without checksums. Where such a log differs from the journal, the journal wins.
func TestLogWithoutChecksums(t *testing.T) {
	c := newCluster(t, 1)
	nd := c.nodes[0]
	nd.write("right")
	nd.write("later")
	nd.restartWithDamage(func(_ uint64, value []byte) []byte {
		value = bytes.ReplaceAll(value, []byte("right"), []byte("wrong"))
		return bytes.ReplaceAll(value, []byte("Extensions"), []byte("Extensionz")) // an unknown field is ignored
	})
	nd.write("after")

	if s := nd.store.State(); !s.Members.Has("right") || !s.Members.Has("after") || s.Members.Has("wrong") {
		t.Error("the log was believed, and not the journal")
	}
}

// Damage that hides an entry's checksum does not make it pass for an entry of an earlier version.
func TestLostChecksumIsDetected(t *testing.T) {
	dir := t.TempDir()
	d := must(openDisk(dir))
	var stored []*raft.Log
	for i := range uint64(6) {
		stored = append(stored, &raft.Log{Index: i + 1, Term: 1, Data: []byte("right")})
	}

	if err := errors.Join(d.StoreLogs(stored), d.Close()); err != nil {
		t.Fatal(err)
	}

	editLogOnDisk(t, dir, func(index uint64, value []byte) []byte {
		if index == 2 || index == 4 || index == 5 { // an earlier version may have stored a run such as 4 and 5
			return bytes.ReplaceAll(value, []byte("Extensions"), []byte("Extensionz"))
		}
		return nil
	})

	d = must(openDisk(dir))
	defer d.Close()

	for _, l := range stored {
		if err := d.GetLog(l.Index, new(raft.Log)); errors.Is(err, errChecksum) != (l.Index == 2) {
			t.Errorf("entry %d: %v", l.Index, err)
		}
	}
}

// An entry's header is repaired from its checksum alone, without a journal.
func TestDamagedHeaderIsRepaired(t *testing.T) {
	for _, kind := range []raft.LogType{raft.LogCommand, raft.LogNoop, raft.LogBarrier, raft.LogConfiguration} {
		l := raft.Log{Index: 7, Term: 3, Type: kind, Data: []byte("data")}
		l.Extensions = checksum(&l)
		want := l
		for name, harm := range map[string]func(*raft.Log){
			"index": func(l *raft.Log) { l.Index = 71 }, "term": func(l *raft.Log) { l.Term = 259 }, "type": func(l *raft.Log) { l.Type ^= 1 },
		} {
			got := l
			harm(&got)
			if !repairHeader(&got, 7, 3) || got.Index != want.Index || got.Term != want.Term || got.Type != want.Type {
				t.Errorf("%s of a %v: %+v", name, kind, got)
			}
		}

		got := l
		got.Data = []byte("date")
		if repairHeader(&got, 7, 3) {
			t.Errorf("other data is healed: %+v", got)
		}
	}
}

// A node has promised to keep the entries beyond its journal. If one is damaged, the node must not vote, unless it is
// the only member.
func TestDamageBeyondTheJournal(t *testing.T) {
	t.Run("with others", func(t *testing.T) {
		c := newCluster(t, 3)
		c.nodes[0].write("early")
		c.awaitConvergence()
		faulty := c.followers()[0]
		early := faulty.store.State()
		c.nodes[0].write("right")
		c.awaitConvergence()
		faulty.stop()
		faulty.cfg.Initial = early
		editLogOnDisk(t, faulty.cfg.Dir, replaceText("right", "wrong"))
		faulty.start()
		eventually(t, "the node to say that its log is lost", func() bool { return strings.Contains(faulty.store.Status().Problem, "may not vote") })

		if s := faulty.store.State(); s.Members.Has("wrong") || !s.Members.Has("early") {
			t.Error("the journal's state is not kept")
		}
	})

	t.Run("alone", func(t *testing.T) {
		c := newCluster(t, 1)
		nd := c.nodes[0]
		early := nd.store.State()

		put := func(name string) { // adding a member would make the cluster multi-node
			if _, err := nd.store.Propose(t.Context(), change.Change{Request: name, Body: change.PutSecret{Secret: secrets.Secret{Name: name, Sealed: []byte{1}}}}); err != nil {
				t.Fatal(err)
			}
		}

		put("right")
		put("later")
		nd.stop()
		nd.cfg.Initial = early
		editLogOnDisk(t, nd.cfg.Dir, replaceText("right", "wrong"))
		nd.start()
		eventually(t, "the node to lead again", func() bool { return nd.store.Status().Role == "leader" })
		put("after")

		if s := nd.store.State(); s.Secrets.Has("wrong") || s.Secrets.Has("right") || !s.Secrets.Has("later") {
			t.Error("the damaged entry is not the one that is missing")
		}
	})
}

// A raft.db that is older than the journal has lost votes too.
func TestLogOlderThanTheJournal(t *testing.T) {
	c := newCluster(t, 3)
	c.nodes[0].write("early")
	c.awaitConvergence()
	faulty := c.followers()[0]
	faulty.stop()
	old := must(os.ReadFile(filepath.Join(faulty.cfg.Dir, "raft.db")))
	faulty.start()
	c.nodes[0].write("late")
	c.awaitConvergence()
	faulty.stop()
	faulty.cfg.Initial = faulty.store.State()

	if err := os.WriteFile(filepath.Join(faulty.cfg.Dir, "raft.db"), old, 0o600); err != nil {
		t.Fatal(err)
	}

	faulty.start()
	eventually(t, "the node to say that its log is lost", func() bool { return strings.Contains(faulty.store.Status().Problem, "may not vote") })
}
