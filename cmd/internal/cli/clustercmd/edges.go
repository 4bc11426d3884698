package clustercmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxEdgeRows limits the edges in cluster status, because one problem can affect them all.
const maxEdgeRows = 20

// A condition orders members by their need for attention, greatest first.
type condition int

const (
	unreachable condition = iota
	alarmed
	stopped
	sound
)

func conditionOf(s api.ClusterStatus, m api.MemberStatus) condition {
	names := func(a api.Alarm) bool {
		return a.Severity != string(policy.SeverityNote) && slices.Contains(a.Members, m.Node)
	}

	switch {
	case m.Stopped != "":
		return stopped
	case !m.Reachable:
		return unreachable
	case len(m.Warnings) > 0 || slices.ContainsFunc(s.Alarms, names):
		return alarmed
	}
	return sound
}

func isEdge(m api.MemberStatus) bool { return m.Edge }

// edgesLast orders two members, given whether each is an edge.
func edgesLast(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// membersToList returns the members that get a row in cluster status. In a cluster with edges, those with a problem come
// first, and most edges are left out unless allEdges is set.
func membersToList(s api.ClusterStatus, allEdges bool) (list []api.MemberStatus) {
	if !slices.ContainsFunc(s.Members, isEdge) {
		return s.Members
	}

	sorted := slices.SortedStableFunc(slices.Values(s.Members), func(a, b api.MemberStatus) int {
		return cmp.Or(cmp.Compare(conditionOf(s, a), conditionOf(s, b)), edgesLast(a.Edge, b.Edge))
	})

	edges := 0
	for _, m := range sorted {
		if m.Edge && !allEdges {
			if conditionOf(s, m) == sound || edges == maxEdgeRows {
				continue
			}
			edges++
		}
		list = append(list, m)
	}
	return list
}

// printEdgeSummary counts the edges, if there are any, and says how to keep drains from waiting for the silent ones.
func printEdgeSummary(w io.Writer, s api.ClusterStatus, listed []api.MemberStatus) {
	var silentEdges []string
	edges, troubled := 0, 0
	for _, m := range s.Members {
		if !m.Edge {
			continue
		}

		edges++
		c := conditionOf(s, m)
		if c != sound {
			troubled++
		}
		if c == unreachable && m.Silent {
			silentEdges = append(silentEdges, m.Node)
		}
	}

	if edges == 0 {
		return
	}

	text := fmt.Sprintf("%s, %d with a problem", cmdutil.CountText(edges, "edge"), troubled)
	if hidden := len(s.Members) - len(listed); hidden > 0 {
		text += fmt.Sprintf("; --verbose lists %d more", hidden)
	}
	fmt.Fprintln(w, text)

	if len(silentEdges) > 0 && s.Leader != "" { // without a leader, this node may be the one that is cut off
		fmt.Fprintf(w, "drains wait for %s; %s\n", cmdutil.CountText(len(silentEdges), "silent edge"), tail.ConfirmAdvice(silentEdges))
	}
}
