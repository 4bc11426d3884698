package raftstore

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// A node that kept running, a restarted node and a new node all have the same state hashes.
func TestStateHashesMatchOnAllNodes(t *testing.T) {
	c := newCluster(t, 3)
	c.nodes[0].write("a")
	c.awaitConvergence()
	away, stays := c.followers()[0], c.leader()
	away.stop()
	away.cfg.Initial = away.store.State()
	stays.write("b")
	away.start()
	stays.write("c")
	c.addNonvoter()
	stays.write("d")
	c.awaitConvergence()
	at := c.nodes[0].store.State().Position()

	want, ok := c.nodes[0].store.HashAt(at)
	if !ok || want != c.nodes[0].store.State().Hash() {
		t.Fatalf("the sum at %v is %x, %v", at, want, ok)
	}

	for _, nd := range c.nodes {
		if got, ok := nd.store.HashAt(at); !ok || got != want {
			t.Errorf("%s: %x, %v at %v; %x is right", nd.cfg.ServerID, got, ok, at, want)
		}
	}
}

// The history keeps between keepHashes and twice as many hashes, and has none for other positions.
func TestHashHistoryIsBounded(t *testing.T) {
	s := &Store{holder: &stateHolder{}}
	if _, ok := s.StableHash(); ok {
		t.Error("there is a sum of nothing")
	}

	state := policy.NewState()
	for i := uint64(0); i <= 10*keepHashes; i += 2 { // Raft's own entries leave gaps
		state = state.Clone()
		state.Index = i
		s.holder.hashes.add(state)
		s.holder.hashes.add(state)
	}

	last := state.Index
	for i := last - 2*(keepHashes-1); i <= last; i += 2 {
		state.Index = i
		if got, ok := s.HashAt(state.Position()); !ok || got != state.Hash() {
			t.Fatalf("at %d of %d: %x, %v", i, last, got, ok)
		}
	}

	for _, i := range []uint64{0, last - 1, last + 2} {
		if _, ok := s.HashAt(policy.Position{Index: i}); ok {
			t.Errorf("there is a sum at %d", i)
		}
	}

	if n := len(s.holder.hashes.list); n > 2*keepHashes {
		t.Errorf("%d are kept", n)
	}
	if sum, ok := s.StableHash(); !ok || sum.At.Index < last-2*keepHashes || sum.At.Index >= last {
		t.Errorf("others should have %v", sum.At)
	}
}
