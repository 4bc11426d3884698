package raftstore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
)

// A held node publishes no intermediate state, however often Raft replays the log. Once released, it publishes the
// newest state, and then each change.
func TestHold(t *testing.T) {
	var hookCalls []string
	first := newFSM(newTestHolder(t))
	entry := func(f *fsm, i uint64) {
		f.Apply(&raft.Log{Index: i, Data: encoded(putMember("", fmt.Sprintf("m%d", i)))})
	}
	for i := range uint64(3) {
		entry(first, i+1)
	}

	b := newStateHolder(Config{
		Logger: discardLogger(), Initial: first.state, Hold: true,
		OnCommit:  func(c Commit) { hookCalls = append(hookCalls, fmt.Sprint("commit ", c.Index)) },
		OnRestore: func(s *policy.State) { hookCalls = append(hookCalls, fmt.Sprint("restore ", s.Index)) },
	})

	for _, last := range []uint64{7, 5} { // the second Raft instance has not replayed as far
		f := newFSM(b)
		for i := range last {
			entry(f, i+1)
		}
		if b.state.Load().Index != 3 || len(hookCalls) > 0 || b.newest().Index != 7 || !b.isHeld() {
			t.Fatalf("held at 3, it shows %d, has reached %d, and has called the hook with %v", b.state.Load().Index, b.newest().Index, hookCalls)
		}
	}

	ch, stop := b.watch()
	defer stop()

	b.release()
	<-ch
	f := newFSM(newTestHolder(t))
	f.holder, f.state = b, b.state.Load()
	entry(f, 8)

	if b.isHeld() || b.state.Load().Index != 8 || !slices.Equal(hookCalls, []string{"restore 7", "commit 8"}) {
		t.Errorf("released, it is at %d and has called the hook with %v", b.state.Load().Index, hookCalls)
	}
}

// Becoming the leader ends a hold, because a leader must decide on the newest state.
func TestLeaderIsNotHeld(t *testing.T) {
	c := newCluster(t, 1, func(_ int, cfg *Config) { cfg.Hold = true })
	nd := c.nodes[0]
	nd.write("a")
	nd.stop()
	nd.cfg.Initial = policy.NewState()
	nd.start()
	eventually(t, "its state to be there", func() bool { return nd.store.State().Members.Has("a") })

	if nd.store.Held() {
		t.Error("it leads, and is held")
	}
}

// A node without its journal reports no position until it has reapplied its whole log; an old raft snapshot is not
// enough.
func TestPositionWithoutJournal(t *testing.T) {
	c := newCluster(t, 3, func(_ int, cfg *Config) { cfg.TrailingLogs = 1 })
	faulty := c.leader()
	faulty.write(faulty.cfg.ServerID)
	if err := faulty.store.running.Load().raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}

	last := faulty.write("later").Index
	for _, nd := range c.nodes {
		nd.stop()
	}

	faulty.cfg.Hold = true
	faulty.start()
	eventually(t, "Raft to have read its snapshot", func() bool { return faulty.store.holder.newest().Index > 0 && faulty.store.running.Load() != nil })
	if at := faulty.store.ReplicatedPosition(); at.Index != 0 {
		t.Errorf("alone it is as far as %d, and was at %d", at.Index, last)
	}

	for _, nd := range c.nodes {
		if nd != faulty {
			nd.start()
		}
	}
	eventually(t, "it is as far as it was", func() bool { return faulty.store.ReplicatedPosition().Index >= last })
}
