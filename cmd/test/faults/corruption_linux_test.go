package faults

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// corruptFiles rewrites the files that match pattern in the data directory of a stopped node. The edit must change each
// file.
func (f *faultCluster) corruptFiles(i int, pattern string, edit func(b []byte) []byte) {
	f.T.Helper()
	files, err := filepath.Glob(filepath.Join(f.Nodes[i].DataDir, pattern))
	f.Must(err)
	if len(files) == 0 {
		f.T.Fatalf("%s has no %s", f.Nodes[i].Name, pattern)
	}

	for _, file := range files {
		b, err := os.ReadFile(file)
		f.Must(err)
		after := edit(bytes.Clone(b))
		if bytes.Equal(b, after) {
			f.T.Fatalf("%s is as it was", file)
		}
		f.Must(os.WriteFile(file, after, 0o600))
	}
}

// awaitReady waits until node i reports that it is ready.
func (f *faultCluster) awaitReady(i int) {
	f.T.Helper()
	harness.Eventually(f.T, 60*time.Second, f.Nodes[i].Name+" is ready", func() error { return f.checkReady(i) })
}

// A flipped bit in the Raft log reaches no answer, neither on the damaged node nor on a node that replicates from it.
func TestFaultFlippedBitInTheLog(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, currentBankAddress)
	f.writeMany(20, 0, 1, 2)
	damaged := (f.Leader() + 1) % 3
	f.Nodes[damaged].Kill()
	f.corruptFiles(damaged, "raft/raft.db", func(b []byte) []byte { // 192.0.2.3 and 192.0.2.2, as the log encodes them
		return bytes.ReplaceAll(b, []byte("wAACAw"), []byte("wAACAv"))
	})
	w := f.watchBank(damaged)
	f.Start(damaged)
	f.awaitReady(damaged)

	for range 20 {
		l := f.Leader()
		if l == damaged {
			break
		}
		f.Nodes[l].Kill() // an election is random, but a transfer of leadership may always choose the same node
		f.Leader()
		f.Start(l)
		f.awaitReady(l)
	}

	if f.Leader() != damaged {
		t.Fatal("the damaged node never became the leader")
	}

	fresh := (damaged + 1) % 3
	f.Nodes[fresh].Kill()
	f.wipeDisk(fresh)
	f.writeConfig(fresh, `join: ["`+f.Nodes[damaged].ClusterAddr+`"]`)
	other := f.watchBank(fresh)
	f.Start(fresh)
	f.awaitReady(fresh)
	other.awaitAnswer(t)
	w.assertOnly(t, "the node with the damaged log", currentBankAddress)
	other.assertOnly(t, "a node that is built from it", currentBankAddress)
	out, err := f.RunCLI(damaged, "cluster", "status")
	f.Must(err)

	if strings.Contains(out, "different states") {
		t.Errorf("the nodes do not agree:\n%s", out)
	}
}

// A node whose journal is damaged answers from its other copy of the state, with or without its peers.
func TestFaultDamagedJournal(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, currentBankAddress)
	flip := func(b []byte) []byte {
		b[len(b)/2] ^= 1
		return b
	}
	f.Nodes[2].Kill()
	f.corruptFiles(2, "journal/base-*", flip)
	w := f.watchBank(2)
	f.Start(2)
	f.awaitReady(2)
	w.awaitAnswer(t)
	w.assertOnly(t, "the node with the damaged journal", currentBankAddress)

	for _, p := range f.Nodes {
		p.Kill()
	}

	f.corruptFiles(2, "journal/base-*", flip)
	w = f.watchBank(2)
	f.Start(2)
	f.awaitReady(2)
	w.awaitAnswer(t)
	w.assertOnly(t, "it, alone", currentBankAddress)
}

// journalState returns the state in the journal of a stopped node.
func (f *faultCluster) journalState(i int) *policy.State {
	f.T.Helper()
	_, s, err := journal.Open(filepath.Join(f.Nodes[i].DataDir, "journal"), slog.New(slog.DiscardHandler))
	f.Must(err)
	return s
}

// A node has a different state from the others at the same index, with valid checksums, as after memory corruption or a
// disk error that an earlier version missed. It stops serving that state and takes over the others', even if it is the
// leader.
func TestFaultWrongState(t *testing.T) {
	f := newFaultCluster(t, 3)
	f.setBankAddress(0, secondBankAddress)
	diverged := f.Leader()
	f.Nodes[diverged].Kill()
	wrong := f.journalState(diverged).Clone()
	f.Start(diverged)
	f.awaitReady(diverged)
	f.setBankAddress(diverged, currentBankAddress)

	for _, p := range f.Nodes { // all of them, so that the diverged node may be elected
		p.Kill()
	}

	wrong.Header = f.journalState(diverged).Header
	dir := filepath.Join(f.Nodes[diverged].DataDir, "journal")
	f.Must(os.RemoveAll(dir))
	f.Must(os.Mkdir(dir, 0o700))
	file, err := os.Create(filepath.Join(dir, fmt.Sprintf("base-%016x", wrong.Index)))
	f.Must(err)
	f.Must(errors.Join(change.WriteState(file, wrong), file.Close()))
	w := f.watchBank(diverged)
	f.Start(diverged)
	w.awaitAnswer(t) // alone, it cannot detect the divergence

	for i := range f.Nodes {
		if i != diverged {
			f.Start(i)
		}
	}

	began := time.Now()
	harness.Eventually(t, 60*time.Second, "it answers as the others do", func() error {
		if _, ok := w.answers()[currentBankAddress]; !ok {
			return errors.New("not yet")
		}
		return nil
	})

	t.Logf("a wrong state was answered by for %v after the others had come back", time.Since(began).Round(time.Millisecond))
	f.awaitReady(diverged)
	after := f.watchBank(diverged)
	after.awaitAnswer(t)
	harness.Eventually(t, 60*time.Second, "all vote", func() error { return f.CheckVoters(3) })
	after.assertOnly(t, "it", currentBankAddress)

	for i := range f.Nodes {
		out, err := f.RunCLI(i, "cluster", "status")
		f.Must(err)
		if strings.Contains(out, "different states") {
			t.Errorf("the nodes do not agree:\n%s", out)
		}
	}
}
