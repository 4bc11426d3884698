package membership

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// Only a majority of all voters, with one other hash at the same position, outvotes a node.
func TestFindOpposingMajority(t *testing.T) {
	at := policy.Position{Epoch: 1, Index: 42}
	mine := rpc.StateHash{At: at, Hash: "a", Build: "x", Leader: "m2"}
	other := rpc.StateHash{At: at, Hash: "b", Build: "x", Leader: "m2"}
	with := func(edit func(*rpc.StateHash)) rpc.StateHash {
		h := other
		edit(&h)
		return h
	}

	same := with(func(h *rpc.StateHash) { h.Hash = "a" })
	behind := with(func(h *rpc.StateHash) { h.At.Index = 41 })
	for name, c := range map[string]struct {
		voters int
		hashes map[string]rpc.StateHash
		by     int
		leader string
	}{
		"both others of three":         {3, map[string]rpc.StateHash{"m2": other, "m3": other}, 2, "m2"},
		"one of three":                 {3, map[string]rpc.StateHash{"m2": other}, 0, ""},
		"one of two":                   {2, map[string]rpc.StateHash{"m2": other}, 0, ""},
		"one against two":              {3, map[string]rpc.StateHash{"m2": other, "m3": same}, 0, ""},
		"each has another state":       {3, map[string]rpc.StateHash{"m2": other, "m3": with(func(h *rpc.StateHash) { h.Hash = "c" })}, 0, ""},
		"one is behind":                {3, map[string]rpc.StateHash{"m2": other, "m3": behind}, 0, ""},
		"another epoch":                {3, map[string]rpc.StateHash{"m2": other, "m3": with(func(h *rpc.StateHash) { h.At.Epoch = 2 })}, 0, ""},
		"one runs another build":       {3, map[string]rpc.StateHash{"m2": other, "m3": with(func(h *rpc.StateHash) { h.Build = "y" })}, 0, ""},
		"both run another build":       {3, map[string]rpc.StateHash{"m2": with(func(h *rpc.StateHash) { h.Build = "y" }), "m3": with(func(h *rpc.StateHash) { h.Build = "y" })}, 0, ""},
		"they do not name their build": {3, map[string]rpc.StateHash{"m2": with(func(h *rpc.StateHash) { h.Build = "" }), "m3": with(func(h *rpc.StateHash) { h.Build = "" })}, 0, ""},
		"one of them has no vote":      {3, map[string]rpc.StateHash{"m2": other, "m9": other}, 0, ""},
		"half of four":                 {4, map[string]rpc.StateHash{"m2": other, "m3": other}, 0, ""},
		"three of five":                {5, map[string]rpc.StateHash{"m2": other, "m3": other, "m4": other}, 3, "m2"},
		"two of five, and one more":    {5, map[string]rpc.StateHash{"m2": other, "m3": other, "m4": behind}, 0, ""},
		"they do not hear one leader":  {3, map[string]rpc.StateHash{"m2": other, "m3": with(func(h *rpc.StateHash) { h.Leader = "m3" })}, 2, ""},
		"there is an election":         {3, map[string]rpc.StateHash{"m2": with(func(h *rpc.StateHash) { h.Leader = "" }), "m3": other}, 2, ""},
		"it hears another leader":      {3, map[string]rpc.StateHash{"m2": with(func(h *rpc.StateHash) { h.Leader = "m3" }), "m3": with(func(h *rpc.StateHash) { h.Leader = "m3" })}, 2, ""},
		"nobody answers":               {3, nil, 0, ""},
		"all have the same":            {3, map[string]rpc.StateHash{"m2": same, "m3": same}, 0, ""},
		"it is alone":                  {1, nil, 0, ""},
		"four of five, one unlike all": {5, map[string]rpc.StateHash{"m2": other, "m3": other, "m4": other, "m5": same}, 3, "m2"},
	} {
		var voters []string
		for i := range c.voters {
			voters = append(voters, fmt.Sprintf("m%d", i+1))
		}
		if by, leader := findOpposingMajority(mine, voters, c.hashes); by != c.by || leader != c.leader {
			t.Errorf("%s: by %d under %q, want %d under %q", name, by, leader, c.by, c.leader)
		}
	}
}

// A node rejoins only after repeated mismatches, at most once an hour, and never while it leads or there is no leader.
func TestReactionToHashMismatches(t *testing.T) {
	var a corruptionChecker
	now := time.Now()
	step := func(want int, by int, leader string) {
		t.Helper()
		now = now.Add(hashCheckInterval)
		if got := a.nextAction(by, leader, "m1", now); got != want {
			t.Errorf("it does %d, want %d", got, want)
		}
	}

	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionNone, 0, "") // a match resets the count
	step(actionNone, 2, "m1")
	step(actionNone, 2, "m1")
	step(actionTransferLeader, 2, "m1")
	step(actionAlarm, 2, "")
	step(actionRejoin, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")

	for range 2 * minRejoinInterval / hashCheckInterval { // rejoining has not helped
		step(actionAlarm, 2, "m2")
	}

	step(actionNone, 0, "")
	now = now.Add(minRejoinInterval)
	step(actionNone, 2, "m2")
	step(actionNone, 2, "m2")
	step(actionRejoin, 2, "m2")
}
