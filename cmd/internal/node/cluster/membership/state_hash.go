package membership

import (
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// Disk or memory corruption can make replicas diverge. Such a node answers wrongly, and passes its state on to nodes
// that are restored from it. Nodes therefore compare state hashes at the same index. A node that repeatedly disagrees
// with a majority of all voters discards its state and rejoins. Only voters that run the same build count: between
// builds the cause may be the program, and rejoining would not help.
const (
	hashCheckInterval      = 2 * time.Second
	edgeHashCheckInterval  = 10 * time.Second
	mismatchesBeforeAction = 3         // consecutive mismatches before the node acts
	minRejoinInterval      = time.Hour // if the node diverges again this soon, rejoining does not help
)

// StateHashAt returns this node's state hash at a position, or nil if it no longer has that hash or has not got there
// yet.
func (m *Manager) StateHashAt(at policy.Position) *rpc.StateHash {
	store := m.store.Load()
	if store == nil || at.Index == 0 {
		return nil
	}
	sum, ok := store.HashAt(at)
	if !ok {
		return nil
	}
	return &rpc.StateHash{At: at, Hash: fmt.Sprintf("%016x", sum), Build: buildID(), Leader: store.Status().Leader}
}

// findOpposingMajority looks for a majority of all voters that run this node's build and agree on a hash other than
// mine. It returns their number, or 0 if there is no such majority. leader is set only if they and this node all follow
// the same one.
func findOpposingMajority(own rpc.StateHash, voters []string, results map[string]rpc.StateHash) (by int, leader string) {
	opposing := map[string][]rpc.StateHash{}
	for _, id := range voters {
		if h, ok := results[id]; ok && h.At == own.At && h.Build == own.Build && h.Build != "" && h.Hash != own.Hash {
			opposing[h.Hash] = append(opposing[h.Hash], h)
		}
	}

	for _, list := range opposing {
		if 2*len(list) <= len(voters) {
			continue
		}
		if slices.ContainsFunc(list, func(h rpc.StateHash) bool { return h.Leader != own.Leader }) {
			return len(list), ""
		}
		return len(list), own.Leader
	}
	return 0, ""
}

// corruptionChecker counts consecutive state hash mismatches and decides how the node reacts.
type corruptionChecker struct {
	mismatches int       // consecutive checks that a majority contradicted
	lastRejoin time.Time // when the node last rejoined because of a mismatch
}

// The reactions to a state hash check.
const (
	actionNone           = iota
	actionTransferLeader // a leader must step down before it can rejoin
	actionRejoin         // discard the ID and the state
	actionAlarm          // only log: no leader could admit the node, or rejoining did not help
)

// nextAction records the result of one check, as findOpposingMajority returns it, and returns the action to take.
// self is this node's ID.
func (c *corruptionChecker) nextAction(by int, leader, self string, now time.Time) int {
	if by == 0 {
		c.mismatches = 0
		return actionNone
	}

	c.mismatches++
	switch {
	case c.mismatches < mismatchesBeforeAction:
		return actionNone
	case leader == self:
		return actionTransferLeader
	case !c.lastRejoin.IsZero() && now.Sub(c.lastRejoin) < minRejoinInterval:
		c.lastRejoin = now
		return actionAlarm
	case leader == "":
		return actionAlarm
	}

	c.mismatches, c.lastRejoin = 0, now
	return actionRejoin
}

// RunHashChecks compares this node's state hash with those of the other nodes until ctx is done, and reacts if it has
// diverged.
func (m *Manager) RunHashChecks(ctx context.Context) error {
	var a corruptionChecker
	buildID() // reads the whole executable, which is too slow for the first status request

	interval := hashCheckInterval
	if m.Config.Edge {
		interval = edgeHashCheckInterval
	}

	return timing.Every(ctx, interval, func() {
		store := m.store.Load()
		if store == nil || store.Held() || m.IsRemoved() {
			a.mismatches = 0
			return
		}

		sum, ok := store.StableHash()
		if !ok {
			return
		}

		var voters []string
		for _, server := range store.Status().Servers {
			if server.Voter {
				voters = append(voters, server.ID)
			}
		}

		own := m.StateHashAt(sum.At)
		if own == nil || !(m.Config.Edge || slices.Contains(voters, m.ID.Get())) {
			a.mismatches = 0
			return
		}

		results := map[string]rpc.StateHash{}
		for _, r := range rpc.Broadcast(ctx, m.Peers, m.OtherVoters(), time.Second, rpc.CallStatus, rpc.StatusRequest{Sum: sum.At}, nil) {
			if r.Value.Sum != nil && r.Value.ID == r.ID {
				results[r.ID] = *r.Value.Sum
			}
		}

		by, leader := findOpposingMajority(*own, voters, results)
		switch action := a.nextAction(by, leader, m.ID.Get(), time.Now()); action {
		case actionTransferLeader:
			m.Log.Error("this leader's state differs from the majority's; transferring leadership", "index", sum.At.Index, "voters", by)
			store.TransferLeadership()
		case actionRejoin:
			m.diverged.Store(true)
			m.Rejoin(fmt.Sprintf("its state at index %d differs from that of %d of %d voters", sum.At.Index, by, len(voters)))
		case actionAlarm:
			if a.mismatches == mismatchesBeforeAction {
				m.Log.Error("this node's state differs from the majority's and cannot be repaired automatically; "+m.replacementAdvice(), "index", sum.At.Index, "voters", by)
			}
		}
	})
}

// buildID is a checksum of the running executable, or "" if it cannot be read.
// A version string would not do: one version can be built with different libraries or Go releases.
var buildID = sync.OnceValue(func() string {
	f, err := os.Open("/proc/self/exe") // still the running program after an upgrade has replaced the file
	if err != nil {
		path, _ := os.Executable()
		if f, err = os.Open(path); err != nil {
			return ""
		}
	}
	defer f.Close()

	h := crc32.NewIEEE() // it need not resist forgery, and SHA-256 would take a core while the node starts
	if _, err := io.Copy(h, f); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", h.Sum(nil))
})
