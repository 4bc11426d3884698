package journal

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

var discardLogger = slog.New(slog.NewTextHandler(io.Discard, nil))

// makeChanges applies n changes to s, and returns the state after each and its encoded change.
func makeChanges(t *testing.T, s *policy.State, n int) (states []*policy.State, data [][]byte) {
	t.Helper()
	for range n {
		i := s.Index + 2 // Raft's own entries leave gaps in the indices
		b, err := change.Encode(change.Change{Clock: int64(i), Body: change.PutSecret{Secret: secrets.Secret{Name: "s" + strconv.FormatUint(i, 10), Sealed: []byte{1}}}})
		if err != nil {
			t.Fatal(err)
		}

		c, err := change.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		if s, _, err = change.Apply(s, i, c); err != nil {
			t.Fatal(err)
		}
		states, data = append(states, s), append(data, b)
	}

	return states, data
}

func mustOpen(t *testing.T, dir string) (*Journal, *policy.State) {
	t.Helper()
	j, s, err := Open(dir, discardLogger)
	if err != nil {
		t.Fatal(err)
	}
	return j, s
}

// withRunning runs the journal until fn returns.
func withRunning(t *testing.T, j *Journal, fn func(ctx context.Context)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- j.Run(ctx) }()
	limit, stop := context.WithTimeout(t.Context(), 30*time.Second)
	defer stop()

	fn(limit)
	cancel()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

func wantState(t *testing.T, got, want *policy.State) {
	t.Helper()
	if got == nil || got.Hash() != want.Hash() {
		t.Fatalf("the journal gave another state than was committed: %+v, want %+v", got, want.Header)
	}
}

func TestReopenGivesTheLastCommitted(t *testing.T) {
	dir := t.TempDir()
	j, s := mustOpen(t, dir)
	if s != nil {
		t.Fatal("a state from an empty directory")
	}

	states, data := makeChanges(t, policy.NewState(), 50)
	withRunning(t, j, func(ctx context.Context) {
		for i, s := range states {
			j.Append(s.Index, data[i], s, 0)
			if i%10 == 0 {
				if _, err := j.Wait(ctx, s.Index); err != nil {
					t.Fatal(err)
				}
			}
		}
	})

	for range 3 { // each start begins a new generation
		j, s = mustOpen(t, dir)
		wantState(t, s, states[49])
		withRunning(t, j, func(context.Context) {})
	}
}

// A small state that changes often keeps a small journal.
func TestJournalStaysInProportionToTheState(t *testing.T) {
	dir := t.TempDir()
	j, _ := mustOpen(t, dir)
	s := policy.NewState()
	c := change.Change{Body: change.PutSecret{Secret: secrets.Secret{Name: "s", Sealed: make([]byte, 60_000)}}}
	data, err := change.Encode(c)
	if err != nil {
		t.Fatal(err)
	}

	withRunning(t, j, func(ctx context.Context) {
		for written := 0; written < 8*minLogBytes; written += len(data) {
			if s, _, err = change.Apply(s, s.Index+1, c); err != nil {
				t.Fatal(err)
			}
			j.Append(s.Index, data, s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	var size int64
	logs, _ := filepath.Glob(filepath.Join(dir, "log-*"))
	for _, name := range logs {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if size > (keepGenerations+1)*minLogBytes {
		t.Errorf("the logs hold %d bytes", size)
	}

	_, got := mustOpen(t, dir)
	wantState(t, got, s)
}

// A crash may tear the last entry; everything before it counts.
func TestTornTail(t *testing.T) {
	dir := t.TempDir()
	j, _ := mustOpen(t, dir)
	states, data := makeChanges(t, policy.NewState(), 3)
	withRunning(t, j, func(ctx context.Context) {
		for i, s := range states {
			j.Append(s.Index, data[i], s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	logs, err := filepath.Glob(filepath.Join(dir, "log-*"))
	if err != nil || len(logs) != 1 {
		t.Fatalf("log files = %v, %v; want exactly one", logs, err)
	}

	whole, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(logs[0], whole[:len(whole)-1], 0o600); err != nil {
		t.Fatal(err)
	}

	_, s := mustOpen(t, dir)
	wantState(t, s, states[1])
	flipped := bytes.Clone(whole)
	flipped[len(flipped)-1] ^= 1
	if err := os.WriteFile(logs[0], flipped, 0o600); err != nil {
		t.Fatal(err)
	}

	_, s = mustOpen(t, dir)
	wantState(t, s, states[1])
}

// If the newest base is damaged, the previous generation and its log are used.
func TestDamagedBase(t *testing.T) {
	dir := t.TempDir()
	first, data := makeChanges(t, policy.NewState(), 5)
	j, _ := mustOpen(t, dir)
	withRunning(t, j, func(ctx context.Context) {
		for i, s := range first {
			j.Append(s.Index, data[i], s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	j, _ = mustOpen(t, dir)
	more, data := makeChanges(t, first[4], 5)
	withRunning(t, j, func(ctx context.Context) {
		if _, err := j.Wait(ctx, first[4].Index); err != nil {
			t.Fatal(err)
		}
		for i, s := range more {
			j.Append(s.Index, data[i], s, 0)
		}
	})

	if err := os.WriteFile(j.path("base", first[4].Index), []byte("not a state"), 0o600); err != nil {
		t.Fatal(err)
	}

	_, s := mustOpen(t, dir)
	if s == nil || s.Index < first[4].Index {
		t.Fatalf("fell back too far: %+v", s)
	}
}

// A state from a raft snapshot leaves a gap, across which older generations must not be replayed.
func TestNoReplayAcrossReplace(t *testing.T) {
	dir := t.TempDir()
	states, data := makeChanges(t, policy.NewState(), 10)
	j, _ := mustOpen(t, dir)
	withRunning(t, j, func(ctx context.Context) {
		for i := range 3 {
			j.Append(states[i].Index, data[i], states[i], 0)
			if _, err := j.Wait(ctx, states[i].Index); err != nil {
				t.Fatal(err)
			}
		}

		j.Replace(states[7])
		if _, err := j.Wait(ctx, states[7].Index); err != nil {
			t.Fatal(err)
		}
		j.Append(states[8].Index, data[8], states[8], 0)
	})

	_, s := mustOpen(t, dir)
	wantState(t, s, states[8])
	if err := os.Truncate(j.path("base", states[7].Index), 10); err != nil {
		t.Fatal(err)
	}

	_, s = mustOpen(t, dir)
	wantState(t, s, states[2])
}

// A disk that cannot be written is retried, and the journal catches up with a new base.
func TestRecoversFromWriteFailure(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "j")
	j, _ := mustOpen(t, dir)
	states, data := makeChanges(t, policy.NewState(), 2)
	if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	withRunning(t, j, func(ctx context.Context) {
		j.Append(states[0].Index, data[0], states[0], 0)
		for {
			if _, _, err := j.Durable(); err != nil {
				break
			}
			if ctx.Err() != nil {
				t.Fatal("the journal did not say that it cannot write")
			}
		}

		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}

		j.Append(states[1].Index, data[1], states[1], 0)
		if _, err := j.Wait(ctx, states[1].Index); err != nil {
			t.Fatal(err)
		}
	})

	_, s := mustOpen(t, dir)
	wantState(t, s, states[1])
}

// A change that went to a deleted log does not count as saved until the journal has been written again.
func TestDeletedJournalIsWrittenAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "j")
	j, _ := mustOpen(t, dir)
	states, data := makeChanges(t, policy.NewState(), 2)

	withRunning(t, j, func(ctx context.Context) {
		for i, s := range states {
			if i > 0 {
				if err := os.RemoveAll(dir); err != nil {
					t.Fatal(err)
				}
			}

			j.Append(s.Index, data[i], s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	_, s := mustOpen(t, dir)
	wantState(t, s, states[1])
}

// After damage, the journal still reports the highest index that it once held.
func TestHighestIndexAfterDamage(t *testing.T) {
	dir := t.TempDir()
	states, data := makeChanges(t, policy.NewState(), 6)
	j, _ := mustOpen(t, dir)
	withRunning(t, j, func(ctx context.Context) {
		for i, s := range states {
			j.Append(s.Index, data[i], s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	base, log := j.path("base", states[0].Index), j.path("log", states[0].Index)
	whole, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); j.HighestIndex() != states[5].Index || s.Index != states[5].Index {
		t.Errorf("an undamaged journal reached %d, and gives %d", j.HighestIndex(), s.Index)
	}

	for at := range whole { // including the length fields
		harmed := bytes.Clone(whole)
		harmed[at] ^= 1 << (at % 8)
		if err := os.WriteFile(log, harmed, 0o600); err != nil {
			t.Fatal(err)
		}
		if j, s := mustOpen(t, dir); s == nil || j.HighestIndex() <= s.Index || (at < len(whole)/2 && j.HighestIndex() != states[5].Index) { // the second half includes the last entry
			t.Fatalf("with byte %d damaged it reached %d, and gives %+v", at, j.HighestIndex(), s)
		}
	}

	if err := errors.Join(os.WriteFile(log, whole, 0o600), os.Truncate(base, 100)); err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); j.HighestIndex() != states[5].Index || s != nil {
		t.Errorf("without its base it reached %d, and gives %+v", j.HighestIndex(), s)
	}

	older := new(bytes.Buffer)
	if err := errors.Join(change.WriteState(older, policy.NewState()), os.WriteFile(j.path("base", 0), older.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); j.HighestIndex() != states[5].Index || s == nil || s.Index != 0 {
		t.Errorf("with an older base it reached %d, and gives %+v", j.HighestIndex(), s)
	}
}

// A missing file counts as damage, like a corrupt one.
func TestLostFiles(t *testing.T) {
	dir := t.TempDir()
	states, data := makeChanges(t, policy.NewState(), 6)
	j, _ := mustOpen(t, dir)
	withRunning(t, j, func(ctx context.Context) {
		for i, s := range states {
			j.Append(s.Index, data[i], s, 0)
			if _, err := j.Wait(ctx, s.Index); err != nil {
				t.Fatal(err)
			}
		}
	})

	base, log := j.path("base", states[0].Index), j.path("log", states[0].Index)
	if j, _ := mustOpen(t, dir); j.LogLost() {
		t.Error("a whole journal counts as emptied")
	}
	if err := os.Rename(base, base+".away"); err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); s != nil || j.HighestIndex() != states[5].Index {
		t.Errorf("without its base it reached %d, and gives %v", j.HighestIndex(), s)
	}
	if err := errors.Join(os.Rename(base+".away", base), os.Truncate(log, 0)); err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); s.Index != states[0].Index || !j.LogLost() {
		t.Errorf("with an empty log it is at %d, and emptied is %v", s.Index, j.LogLost())
	}
	if err := os.Remove(log); err != nil {
		t.Fatal(err)
	}

	j, s := mustOpen(t, dir)
	if s.Index != states[0].Index || !j.LogLost() {
		t.Errorf("without its log it is at %d, and emptied is %v", s.Index, j.LogLost())
	}

	j.Replace(states[5]) // a new generation without further changes
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := j.Run(ctx); err != nil {
		t.Fatal(err)
	}
	if j, s := mustOpen(t, dir); s.Index != states[5].Index || j.LogLost() {
		t.Errorf("a new generation is at %d, and emptied is %v", s.Index, j.LogLost())
	}
}

// Discarded states do not return, and later ones are kept.
func TestDiscard(t *testing.T) {
	dir := t.TempDir()
	states, data := makeChanges(t, policy.NewState(), 6)
	j, _ := mustOpen(t, dir)
	withRunning(t, j, func(ctx context.Context) {
		for i := range 3 {
			j.Append(states[i].Index, data[i], states[i], 0)
		}
		if _, err := j.Wait(ctx, states[2].Index); err != nil {
			t.Fatal(err)
		}
		j.Discard()
	})

	if _, s := mustOpen(t, dir); s != nil {
		t.Fatalf("it still has the state at %d", s.Index)
	}

	withRunning(t, j, func(ctx context.Context) {
		j.Replace(states[1]) // older than the discarded state
		j.Append(states[2].Index, data[2], states[2], 0)
		if _, err := j.Wait(ctx, states[2].Index); err != nil {
			t.Fatal(err)
		}
	})

	if _, s := mustOpen(t, dir); s == nil || s.Hash() != states[2].Hash() {
		t.Errorf("it has %v", s)
	}
}
