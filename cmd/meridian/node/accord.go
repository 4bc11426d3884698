package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Disk or memory corruption can make replicas diverge. Such a node answers wrongly, and passes its state on to nodes
// that are restored from it. Nodes therefore compare state hashes at the same index. A node that repeatedly disagrees
// with a majority of all voters discards its state and rejoins. Only voters that run the same build count: between
// builds the cause may be the program, and rejoining would not help.
const (
	hashCheckInterval      = 2 * time.Second
	mismatchesBeforeAction = 3         // consecutive mismatches before the node acts
	minRejoinInterval      = time.Hour // if the node diverges again this soon, rejoining does not help
)

// statusRequest asks a member for its status, and for its state hash at a position.
type statusRequest struct {
	Sum policy.Position `json:"sum,omitzero"`
}

// stateHash is the hash of a node's state at a position.
type stateHash struct {
	At     policy.Position `json:"at"`
	Hash   string          `json:"hash"`
	Level  int             `json:"level"`            // the highest feature level that the node supports
	Build  string          `json:"build,omitempty"`  // digest of the executable; empty if unknown
	Leader string          `json:"leader,omitempty"` // ID of the node's current leader
}

// stateHashAt returns this node's state hash at a position, or nil if it no longer has that hash or has not got there yet.
func (member *manager) stateHashAt(at policy.Position) *stateHash {
	store := member.store.Load()
	if store == nil || at.Index == 0 {
		return nil
	}
	sum, ok := store.Sum(at)
	if !ok {
		return nil
	}
	return &stateHash{At: at, Hash: fmt.Sprintf("%016x", sum), Level: policy.FeatureLevel, Build: buildID(), Leader: store.Status().Leader}
}

// findOpposingMajority looks for a majority of all voters that run this node's build and agree on a hash other than mine. It
// returns their number, or 0 if there is no such majority. leader is set only if they and this node all follow the same
// one.
func findOpposingMajority(mine stateHash, voters []string, results map[string]stateHash) (by int, leader string) {
	against := map[string][]stateHash{}
	for _, id := range voters {
		if h, ok := results[id]; ok && h.At == mine.At && h.Build == mine.Build && h.Build != "" && h.Hash != mine.Hash {
			against[h.Hash] = append(against[h.Hash], h)
		}
	}
	for _, list := range against {
		if 2*len(list) <= len(voters) {
			continue
		}
		if slices.ContainsFunc(list, func(h stateHash) bool { return h.Leader != mine.Leader }) {
			return len(list), ""
		}
		return len(list), mine.Leader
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

// nextAction records the result of one check, as outvoted returns it, and returns the action to take. self is this node's ID.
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

// runHashChecks compares this node's state hash with those of the other nodes until ctx is done, and reacts if it has diverged.
func (member *manager) runHashChecks(ctx context.Context) error {
	var a corruptionChecker
	buildID() // reads the whole executable, which is too slow for the first status request
	return every(ctx, hashCheckInterval, func() {
		store := member.store.Load()
		if store == nil || store.Held() || member.isRemoved() {
			a.mismatches = 0
			return
		}
		sum, ok := store.Settled()
		if !ok {
			return
		}
		var voters []string
		for _, server := range store.Status().Servers {
			if server.Voter {
				voters = append(voters, server.ID)
			}
		}
		mine := member.stateHashAt(sum.At)
		if mine == nil || !slices.Contains(voters, member.id.get()) {
			a.mismatches = 0
			return
		}
		results := map[string]stateHash{}
		for _, r := range broadcast[statusReply](ctx, member.peers, member.otherNodes(), time.Second, "status", statusRequest{sum.At}, nil) {
			if r.value.Sum != nil && r.value.ID == r.ID {
				results[r.ID] = *r.value.Sum
			}
		}
		by, leader := findOpposingMajority(*mine, voters, results)
		switch what := a.nextAction(by, leader, member.id.get(), time.Now()); what {
		case actionTransferLeader:
			member.log.Error("this leader's state differs from the majority's; transferring leadership", "index", sum.At.Index, "voters", by)
			store.Yield()
		case actionRejoin:
			member.diverged.Store(true)
			member.rejoin(fmt.Sprintf("its state at index %d differs from that of %d of %d voters", sum.At.Index, by, len(voters)))
		case actionAlarm:
			if a.mismatches == mismatchesBeforeAction {
				member.log.Error("this node's state differs from the majority's and cannot be repaired automatically; "+member.replacementAdvice(), "index", sum.At.Index, "voters", by)
			}
		}
	})
}

// markCorrupt marks the current state as corrupt. The server stops answering until a later state arrives.
func (p *publisher) markCorrupt() {
	p.mu.Lock()
	if p.state != nil {
		p.corruptUpTo = p.state.Position()
	}
	p.mu.Unlock()
	p.schedule()
}

// isCorrupt reports whether the newest state is known to be corrupt.
func (p *publisher) isCorrupt() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isCorruptLocked()
}

// isCorruptLocked reports whether the newest state is known to be corrupt. The caller must hold p.mu.
func (p *publisher) isCorruptLocked() bool {
	return p.corruptUpTo.Index > 0 && !p.corruptUpTo.Before(p.state.Position())
}

// memberHash is the state hash that one member reports at an index.
type memberHash struct {
	node  string
	voter bool
	index uint64
	hash  string // empty if the member did not report one
	build string
}

// memberHashOf extracts a member's state hash from its status. Earlier releases report only the hash of their newest
// state.
func memberHashOf(m policy.Member, results statusReply) memberHash {
	if h := results.Sum; h != nil {
		return memberHash{m.Node, m.Voter, h.At.Index, h.Hash, h.Build}
	}
	return memberHash{m.Node, m.Voter, results.Applied, results.Hash, ""}
}

// addHashMismatches raises an alarm if nodes have different state hashes at the same index, and names those in the
// minority. all must have an entry for every member.
func addHashMismatches(all []memberHash, a *policy.Amiss) {
	voters := 0
	indexes := map[uint64]map[string][]memberHash{}
	for _, s := range all {
		if s.voter {
			voters++
		}
		if s.hash == "" {
			continue
		}
		if indexes[s.index] == nil {
			indexes[s.index] = map[string][]memberHash{}
		}
		indexes[s.index][s.hash] = append(indexes[s.index][s.hash], s)
	}
	for _, index := range slices.Sorted(maps.Keys(indexes)) {
		of := indexes[index]
		if len(of) < 2 {
			continue
		}
		var groups, wrong []string
		right, builds := false, map[string]bool{}
		for _, group := range of {
			var nodes []string
			votes := 0
			for _, s := range group {
				nodes = append(nodes, s.node)
				builds[s.build] = true
				if s.voter {
					votes++
				}
			}
			groups = append(groups, strings.Join(nodes, ", "))
			if 2*votes > voters {
				right = true
			} else {
				wrong = append(wrong, nodes...)
			}
		}
		slices.Sort(groups)
		slices.Sort(wrong)
		text := fmt.Sprintf("nodes hold different states at index %d: %s; ", index, strings.Join(groups, " versus "))
		switch {
		case len(builds) > 1:
			a.Warn("%s", text+"they run different builds, which may be the cause, so no node repairs itself: upgrade all nodes to the same binary and check again")
		case right:
			a.Alarm("%s", text+"wrong: "+strings.Join(wrong, ", ")+". A diverged node rejoins automatically. If this warning lasts over a minute, stop the node, move its data directory away, and start it with cluster.join and MERIDIAN_TOKEN")
		default:
			a.Alarm("%s", text+"no state has a majority: make no changes, and compare the nodes (meridian get config, meridian audit)")
		}
	}
}
