package raftstore

import (
	"log/slog"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestUnusableStateIsHeld(t *testing.T) {
	usable := false
	var journalled uint64
	h := newStateHolder(Config{
		Logger:    slog.New(slog.DiscardHandler),
		Usable:    func(_, _ *policy.State) bool { return usable },
		OnCommit:  func(c Commit) { journalled = c.Index },
		OnRestore: func(s *policy.State) { journalled = s.Index },
	})

	next := policy.NewState()
	next.Index = 1
	h.advance(h.state.Load(), Commit{Index: 1, State: next})
	if h.release() || h.state.Load() == next || journalled != 0 {
		t.Fatal("a state was published before it was usable")
	}

	usable = true
	if !h.release() || h.state.Load() != next || journalled != 1 {
		t.Error("the state was not published once it was usable")
	}
}

func TestLeaderWithUnusableStateHandsOver(t *testing.T) {
	c := newCluster(t, 2, func(i int, cfg *Config) {
		cfg.Usable = func(_, next *policy.State) bool { return i == 0 || !next.Members.Has("a") }
	})

	first, other := c.nodes[0], c.nodes[1]
	first.write("a")

	// The other node may lead in a term that it prepared before the write.
	eventually(t, "the first node leads", func() bool {
		other.store.transferLeadership(other.store.running.Load())
		return first.store.Status().Role == "leader"
	})

	term := first.store.Status().Term
	eventually(t, "the other node stands for election", func() bool {
		first.store.transferLeadership(first.store.running.Load())
		return first.store.Status().Term > term
	})

	eventually(t, "the first node leads again", func() bool { return first.store.Status().Role == "leader" })
	first.write("b")
}
