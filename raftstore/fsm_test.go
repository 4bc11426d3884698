package raftstore

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func newTestHolder(t testing.TB) *stateHolder {
	return newStateHolder(Config{Logger: discardLogger()})
}

func encoded(c change.Change) []byte { return must(change.Encode(c)) }

// bufferSink is a raft.SnapshotSink in memory.
type bufferSink struct{ bytes.Buffer }

func (*bufferSink) Close() error  { return nil }
func (*bufferSink) Cancel() error { return nil }
func (*bufferSink) ID() string    { return "test" }

// I-12: an unknown change stops the state machine for all later entries, and the log is not truncated past it. A raft
// snapshot from beyond that entry resumes it.
func TestUnknownChangeStopsApplying(t *testing.T) {
	f := newFSM(newTestHolder(t))
	if _, ok := f.Apply(&raft.Log{Index: 1, Data: encoded(*initChange("n1", "192.0.2.1:1"))}).(policy.Outcome); !ok {
		t.Fatal("the first change is not applied")
	}
	before := f.holder.state.Load()
	if err, ok := f.Apply(&raft.Log{Index: 2, Data: []byte{99, 1, 2}}).(error); !ok || apierr.KindOf(err) != apierr.Unsupported {
		t.Fatalf("an unknown format gave %v", err)
	}
	if err, ok := f.Apply(&raft.Log{Index: 3, Data: encoded(putMember("", "x"))}).(error); !ok || apierr.KindOf(err) != apierr.Unsupported {
		t.Errorf("the entry after an unknown one gave %v", err)
	}
	if f.holder.state.Load() != before {
		t.Error("the state moved past the unknown change")
	}
	if _, err := f.Snapshot(); err == nil {
		t.Error("a raft snapshot can be taken, and the log truncated over the unknown change")
	}

	other := newFSM(newTestHolder(t))
	other.Apply(&raft.Log{Index: 1, Data: encoded(*initChange("n2", "192.0.2.2:1"))})
	for i := range 4 {
		other.Apply(&raft.Log{Index: uint64(i + 2), Data: encoded(putMember("", fmt.Sprintf("m%d", i+1)))})
	}
	var s bufferSink
	if err := must(other.Snapshot()).Persist(&s); err != nil {
		t.Fatal(err)
	}
	if err := f.Restore(io.NopCloser(bytes.NewReader([]byte("damaged")))); err == nil {
		t.Error("a damaged raft snapshot is restored")
	}
	if f.stopped.Load() == nil || f.state != before {
		t.Error("a damaged raft snapshot changed something")
	}
	if err := f.Restore(io.NopCloser(&s)); err != nil {
		t.Fatal(err)
	}
	if _, ok := f.Apply(&raft.Log{Index: 6, Data: encoded(putMember("", "after"))}).(policy.Outcome); !ok || f.state.Members.Has("n1") || !f.state.Members.Has("m4") {
		t.Error("after a raft snapshot applying does not go on, from what it held alone")
	}
}

// a raft snapshot is unaffected by entries applied while it is being written.
func TestSnapshotIgnoresLaterEntries(t *testing.T) {
	f := newFSM(newTestHolder(t))
	f.Apply(&raft.Log{Index: 1, Data: encoded(putMember("", "a"))})
	snap := must(f.Snapshot())
	want := f.state.Hash()
	f.Apply(&raft.Log{Index: 2, Data: encoded(putMember("", "b"))})

	var s bufferSink
	if err := snap.Persist(&s); err != nil {
		t.Fatal(err)
	}

	got := must(change.ReadState(&s))
	if got.Hash() != want || got.Members.Has("b") {
		t.Error("the raft snapshot holds what came after it")
	}
	snap.Release()
}

// the same log gives the same state, on one processor or several, replayed from any raft snapshot.
func TestSameLogSameState(t *testing.T) {
	var log [][]byte
	log = append(log, encoded(*initChange("n1", "192.0.2.1:1")))
	for i := range 200 {
		c := putMember(fmt.Sprintf("r%d", i%150), fmt.Sprintf("m%d", i%40)) // includes retries and replacements
		if i%7 == 3 {
			c.Body = change.DeleteMember{ID: fmt.Sprintf("m%d", i%40)}
		}
		c.Clock = int64(i * 1000)
		log = append(log, encoded(c))
	}

	apply := func(f *fsm, from int) {
		for i := from; i < len(log); i++ {
			f.Apply(&raft.Log{Index: uint64(i + 1), Data: log[i]})
		}
	}

	whole := newFSM(newTestHolder(t))
	apply(whole, 0)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	for _, at := range []int{1, 57, 160, 200} {
		first := newFSM(newTestHolder(t))
		for i := range at {
			first.Apply(&raft.Log{Index: uint64(i + 1), Data: log[i]})
		}

		var s bufferSink
		if err := must(first.Snapshot()).Persist(&s); err != nil {
			t.Fatal(err)
		}

		second := newFSM(newTestHolder(t))
		if err := second.Restore(io.NopCloser(&s)); err != nil {
			t.Fatal(err)
		}

		apply(second, at)
		if second.state.Hash() != whole.state.Hash() {
			t.Errorf("through a raft snapshot at %d the state is another", at)
		}
	}
}

// A hook that panics does not crash the process.
func TestHookPanics(t *testing.T) {
	b := newStateHolder(Config{Logger: discardLogger(), OnCommit: func(Commit) { panic("hook") }, OnRestore: func(*policy.State) { panic("hook") }})
	f := newFSM(b)
	f.Apply(&raft.Log{Index: 1, Data: encoded(putMember("", "a"))})
	if b.state.Load().Index != 1 {
		t.Error("the state did not move")
	}

	b.restore(func() *policy.State {
		s := policy.NewState()
		s.Index = 9
		return s
	}())

	if b.state.Load().Index != 9 {
		t.Error("the restored state is not there")
	}
}

// FuzzApply feeds the state machine arbitrary bytes. It must apply them or stop, and never panic.
func FuzzApply(f *testing.F) {
	f.Add(encoded(*initChange("n1", "192.0.2.1:1")))
	f.Add(encoded(putMember("r", "x")))
	f.Add(encoded(change.Change{Body: change.StageChunk{ID: "s", Data: []byte("x")}}))
	f.Add(encoded(change.Change{Body: change.PutZone{Zone: zoneOfSize("z.example.", 300)}}))
	f.Add([]byte{})
	f.Add([]byte("\x01\x1c{\"kind\":\"stage.chunk\",\"v\":1}\x00\x01\x95")) // its ID is not UTF-8
	f.Add(encoded(change.Change{Request: "\x95", Actor: "\x95", Body: change.PutZone{Zone: zoneOfSize(`\149\000.example.`, 300)}}))

	f.Fuzz(func(t *testing.T, data []byte) {
		m := newFSM(newTestHolder(t))
		before := m.state
		switch got := m.Apply(&raft.Log{Index: 1, Data: data}).(type) {
		case policy.Outcome:
			if m.state.Index != 1 {
				t.Error("applied without an index")
			}

			var s bufferSink
			if err := must(m.Snapshot()).Persist(&s); err != nil {
				t.Fatal(err)
			}
			if err := newFSM(newTestHolder(t)).Restore(io.NopCloser(&s)); err != nil {
				t.Errorf("what was applied cannot be restored: %v", err)
			}
		case error:
			if m.state != before || m.stopped.Load() == nil {
				t.Error("an error that changes the state or does not stop")
			}
		default:
			t.Errorf("answered %T", got)
		}
	})
}

// A node resumes from its journal. Log entries and raft snapshots up to that index change nothing, and no raft snapshot
// contains entries beyond its own index.
func TestReplayUpToTheJournal(t *testing.T) {
	first := newFSM(newTestHolder(t))
	var early bufferSink
	for i := uint64(1); i <= 4; i++ {
		first.Apply(&raft.Log{Index: i, Data: encoded(putMember("", fmt.Sprintf("m%d", i)))})
		if i == 2 {
			if err := must(first.Snapshot()).Persist(&early); err != nil {
				t.Fatal(err)
			}
		}
	}

	var commits []uint64
	b := newStateHolder(Config{Logger: discardLogger(), Initial: first.state, OnCommit: func(c Commit) { commits = append(commits, c.Index) },
		OnRestore: func(*policy.State) { t.Error("the state was replaced") }})
	f := newFSM(b)
	f.state = first.state

	if err := f.Restore(io.NopCloser(&early)); err != nil {
		t.Fatal(err)
	}

	f.Apply(&raft.Log{Index: 3, Data: encoded(putMember("", "damaged"))})
	if _, err := f.Snapshot(); err == nil {
		t.Error("there is a raft snapshot of entry 3 that holds entry 4")
	}

	f.Apply(&raft.Log{Index: 4, Data: encoded(putMember("", "m4"))})
	if s := must(f.Snapshot()).(fsmSnapshot).state; s != first.state {
		t.Errorf("the replay has changed the state to %+v", s.Header)
	}

	f.Apply(&raft.Log{Index: 5, Data: encoded(putMember("", "m5"))})
	if s := b.state.Load(); !s.Members.Has("m5") || !s.Members.Has("m4") || s.Members.Has("damaged") || len(commits) != 1 {
		t.Errorf("after the journal came %v, and the state is %+v", commits, s.Header)
	}
}

func TestSlowEntriesWeighMore(t *testing.T) {
	limit := Config{}.withDefaults().SnapshotBytes
	quick := Commit{Data: make([]byte, 400), Took: 100 * time.Microsecond}
	slow := Commit{Data: quick.Data, Took: 10 * time.Millisecond}
	if 8192*quick.weight() >= limit || 1000*slow.weight() < limit {
		t.Errorf("entries weigh %d and %d, and a raft snapshot is due at %d", quick.weight(), slow.weight(), limit)
	}
}
