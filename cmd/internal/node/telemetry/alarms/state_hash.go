package alarms

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// MemberHash is the state hash that one member reports at an index.
type MemberHash struct {
	node  string
	voter bool
	edge  bool
	index uint64
	hash  string // empty if the member did not report one
	build string
}

// MemberHashOf extracts a member's state hash from its status. A member that has none at the requested position
// counts with the hash of its newest state.
func MemberHashOf(m policy.Member, results rpc.StatusReply) MemberHash {
	if h := results.Sum; h != nil {
		return MemberHash{m.Node, m.Voter, m.Edge, h.At.Index, h.Hash, h.Build}
	}
	return MemberHash{m.Node, m.Voter, m.Edge, results.Applied, results.Hash, ""}
}

// AddHashMismatches raises an alarm if nodes have different state hashes at the same index, and names those in the
// minority. all must have an entry for every member.
func AddHashMismatches(all []MemberHash, a *policy.Alarms) {
	voters := 0
	indexes := map[uint64]map[string][]MemberHash{}
	for _, s := range all {
		if s.voter {
			voters++
		}
		if s.hash == "" {
			continue
		}
		if indexes[s.index] == nil {
			indexes[s.index] = map[string][]MemberHash{}
		}
		indexes[s.index][s.hash] = append(indexes[s.index][s.hash], s)
	}

	for _, index := range slices.Sorted(maps.Keys(indexes)) {
		if byHash := indexes[index]; len(byHash) > 1 {
			addHashMismatch(index, byHash, voters, a)
		}
	}
}

// addHashMismatch raises the alarm for one index at which the members, grouped by hash, disagree. voters is the number of
// voters in the cluster.
func addHashMismatch(index uint64, byHash map[string][]MemberHash, voters int, a *policy.Alarms) {
	var groups, diverged []string
	hasMajority, onlyEdges, builds := false, true, map[string]bool{}
	for _, group := range byHash {
		var nodes []string
		votes := 0
		for _, s := range group {
			nodes = append(nodes, s.node)
			builds[s.build] = true
			if s.voter {
				votes++
			}
		}

		groups = append(groups, message.List(nodes, maxLabels))
		if 2*votes > voters {
			hasMajority = true
		} else {
			diverged = append(diverged, nodes...)
			onlyEdges = onlyEdges && !slices.ContainsFunc(group, func(s MemberHash) bool { return !s.edge })
		}
	}

	slices.Sort(groups)
	slices.Sort(diverged)
	text := fmt.Sprintf("nodes hold different states at index %d: %s; ", index, strings.Join(groups, " versus "))
	kind := alarm.StateDiverged
	switch {
	case len(builds) > 1:
		kind = kind.Mild()
		text += "they run different builds, which may be the cause, so no node repairs itself: upgrade all nodes to the same binary and check again"
	case hasMajority:
		text += "wrong: " + message.List(diverged, maxLabels) + ". A diverged node rejoins automatically. If this warning lasts over a minute, stop the node, move its data directory away, and start it with cluster.join and MERIDIAN_TOKEN"
	default:
		text += "no state has a majority: make no changes, and compare the nodes (meridian get config, meridian audit)"
	}

	if hasMajority && onlyEdges {
		a.Raise(kind.Mild().New(text, diverged...))
		return
	}
	a.Raise(kind.New(text))
}
