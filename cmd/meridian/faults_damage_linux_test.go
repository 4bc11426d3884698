package main

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/journal"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// corruptFiles rewrites the files that match pattern in the data directory of a stopped node. The edit must change each
// file.
func (f *faulty) alter(i int, pattern string, edit func(b []byte) []byte) {
	f.t.Helper()
	files, err := filepath.Glob(filepath.Join(f.nodes[i].dataDir, pattern))
	f.must(err)
	if len(files) == 0 {
		f.t.Fatalf("%s has no %s", f.nodes[i].name, pattern)
	}
	for _, file := range files {
		b, err := os.ReadFile(file)
		f.must(err)
		after := edit(bytes.Clone(b))
		if bytes.Equal(b, after) {
			f.t.Fatalf("%s is as it was", file)
		}
		f.must(os.WriteFile(file, after, 0o600))
	}
}

// awaitReady waits until node i reports that it is ready.
func (f *faulty) isReady(i int) {
	f.t.Helper()
	eventually(f.t, 60*time.Second, f.nodes[i].name+" is ready", func() error { return f.ready(i) })
}

// A flipped bit in the Raft log reaches no answer, neither on the damaged node nor on a node that replicates from it.
func TestFaultFlippedBitInTheLog(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, bank)
	f.writes(20, 0, 1, 2)
	sick := (f.leader() + 1) % 3
	f.nodes[sick].kill()
	f.alter(sick, "raft/raft.db", func(b []byte) []byte { // 192.0.2.3 and 192.0.2.2, as the log encodes them
		return bytes.ReplaceAll(b, []byte("wAACAw"), []byte("wAACAv"))
	})
	w := f.watch(sick)
	f.start(sick)
	f.isReady(sick)
	for range 9 {
		l := f.leader()
		if l == sick {
			break
		}
		_ = f.nodes[l].cmd.Process.Signal(syscall.SIGTERM) // transfers leadership
		<-f.nodes[l].exited
		f.leader()
		f.start(l)
		f.isReady(l)
	}
	if f.leader() != sick {
		t.Fatal("the node does not come to lead")
	}
	fresh := (sick + 1) % 3
	f.nodes[fresh].kill()
	f.lose(fresh)
	f.configure(fresh, `join: ["`+f.nodes[sick].cluster+`"]`)
	other := f.watch(fresh)
	f.start(fresh)
	f.isReady(fresh)
	other.answers(t)
	w.only(t, "the node with the damaged log", bank)
	other.only(t, "a node that is built from it", bank)
	out, err := f.run(sick, "cluster", "status")
	f.must(err)
	if strings.Contains(out, "different states") {
		t.Errorf("the nodes do not agree:\n%s", out)
	}
}

// A node whose journal is damaged answers from its other copy of the state, with or without its peers.
func TestFaultDamagedJournal(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, bank)
	flip := func(b []byte) []byte { b[len(b)/2] ^= 1; return b }
	f.nodes[2].kill()
	f.alter(2, "journal/base-*", flip)
	w := f.watch(2)
	f.start(2)
	f.isReady(2)
	w.answers(t)
	w.only(t, "the node with the damaged journal", bank)
	for _, p := range f.nodes {
		p.kill()
	}
	f.alter(2, "journal/base-*", flip)
	w = f.watch(2)
	f.start(2)
	f.isReady(2)
	w.answers(t)
	w.only(t, "it, alone", bank)
}

// journalState returns the state in the journal of a stopped node.
func (f *faulty) journalled(i int) *policy.State {
	f.t.Helper()
	_, s, err := journal.Open(filepath.Join(f.nodes[i].dataDir, "journal"), slog.New(slog.DiscardHandler))
	f.must(err)
	return s
}

// A node has a different state from the others at the same index, with valid checksums, as after memory corruption or a
// disk error that an earlier version missed. It stops serving that state and takes over the others', even if it is the
// leader.
func TestFaultWrongState(t *testing.T) {
	f := newFaulty(t, 3)
	f.bank(0, closed)
	sick := f.leader()
	f.nodes[sick].kill()
	wrong := f.journalled(sick).Clone()
	f.start(sick)
	f.isReady(sick)
	f.bank(sick, bank)
	for _, p := range f.nodes { // all of them, so that the diverged node may be elected
		p.kill()
	}
	wrong.Header = f.journalled(sick).Header
	dir := filepath.Join(f.nodes[sick].dataDir, "journal")
	f.must(os.RemoveAll(dir))
	f.must(os.Mkdir(dir, 0o700))
	file, err := os.Create(filepath.Join(dir, fmt.Sprintf("base-%016x", wrong.Index)))
	f.must(err)
	f.must(errors.Join(change.WriteState(file, wrong), file.Close()))
	w := f.watch(sick)
	f.start(sick)
	w.answers(t) // alone, it cannot detect the divergence
	for i := range f.nodes {
		if i != sick {
			f.start(i)
		}
	}
	began := time.Now()
	eventually(t, 60*time.Second, "it answers as the others do", func() error {
		if _, ok := w.saw()[bank]; !ok {
			return errors.New("not yet")
		}
		return nil
	})
	t.Logf("a wrong state was answered by for %v after the others had come back", time.Since(began).Round(time.Millisecond))
	f.isReady(sick)
	after := f.watch(sick)
	after.answers(t)
	eventually(t, 60*time.Second, "all vote", func() error { return f.voters(3) })
	after.only(t, "it", bank)
	for i := range f.nodes {
		out, err := f.run(i, "cluster", "status")
		f.must(err)
		if strings.Contains(out, "different states") {
			t.Errorf("the nodes do not agree:\n%s", out)
		}
	}
}
