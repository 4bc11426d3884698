package raftstore

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// a node joins as a nonvoter, is reported as promotable once it has caught up, and is promoted.
func TestNonvoterIsPromotedWhenItHasCaughtUp(t *testing.T) {
	a := must(peer.NewAuthority("c1"))
	first := newNode(t, a, 0)
	first.cfg.Bootstrap = initChange(first.cfg.ServerID, first.cfg.LocalAddr)
	first.start()
	first.write("a")
	late := newNode(t, a, 1)
	absent := newNode(t, a, 2)
	for _, nd := range []*testNode{late, absent} {
		if err := first.store.AddNonvoter(t.Context(), nd.cfg.ServerID, nd.cfg.LocalAddr); err != nil {
			t.Fatal(err)
		}
	}

	if ready := first.store.PromotableNonvoters(t.Context()); len(ready) != 0 {
		t.Fatalf("nodes that are not there may be promoted: %v", ready)
	}

	late.start()
	var ready []Server
	eventually(t, "the late node to be ready", func() bool {
		ready = first.store.PromotableNonvoters(t.Context())
		return len(ready) > 0
	})

	if len(ready) != 1 || ready[0].ID != late.cfg.ServerID {
		t.Fatalf("ready are %v, want %s", ready, late.cfg.ServerID)
	}

	eventually(t, "the last few entries", func() bool { return late.store.State().Members.Has("a") })
	if got := late.store.PromotableNonvoters(t.Context()); got != nil {
		t.Errorf("a follower promotes: %v", got)
	}
	if err := late.store.AddVoter(t.Context(), ready[0].ID, ready[0].Addr); err != nil { // forwarded
		t.Fatal(err)
	}

	eventually(t, "the vote", func() bool {
		return slices.Contains(late.store.Status().Servers, Server{ID: late.cfg.ServerID, Addr: late.cfg.LocalAddr, Voter: true})
	})
	if err := late.store.Remove(t.Context(), absent.cfg.ServerID); err != nil {
		t.Fatal(err)
	}
	if n := len(first.store.Status().Servers); n != 2 {
		t.Errorf("%d servers after the removal, want 2", n)
	}
	if err := late.store.Remove(t.Context(), late.cfg.ServerID); err != nil {
		t.Fatal(err)
	}
	if err := first.store.Remove(t.Context(), first.cfg.ServerID); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("removing the last voter: %v", err)
	}
}

// Heartbeats can reach a new node long before any entries do.
func TestEmptyNonvoterHasNotCaughtUp(t *testing.T) {
	s := &Store{cfg: Config{ServerID: "n1"}}
	for applied, want := range map[uint64]bool{0: false, 5: true} {
		if got := s.isCaughtUp(progress{Leader: "n1", Last: applied, Applied: applied}, 7); got != want {
			t.Errorf("with %d of 7 entries: caught up is %v, want %v", applied, got, want)
		}
	}
}
