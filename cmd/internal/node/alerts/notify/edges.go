package notify

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
)

// Many edges get the same problem within moments of each other, and some are always restarting. So a notice about edges
// waits until no further one joins it, and an edge that joins it later must last before it is news.

// gatherEdges is how long a problem of edges must not have spread before it fires. It exceeds the time between polls.
const gatherEdges = 8 * time.Second

// edgeSet holds the labels of the edges.
type edgeSet map[string]bool

// edgesOf returns the edges of a state.
func edgesOf(s *policy.State) edgeSet {
	edges := edgeSet{}
	for _, m := range s.Members.Refs {
		if m.Edge {
			edges[m.Node] = true
		}
	}
	return edges
}

// areAll reports whether there are members, and all of them are edges.
func (edges edgeSet) areAll(members []string) bool {
	return len(members) > 0 && !slices.ContainsFunc(members, func(node string) bool { return !edges[node] })
}

// reachesFurtherEdges reports whether the only members that have joined a firing problem since its notice are edges.
func (w *watched) reachesFurtherEdges(found *watched, edges edgeSet) bool {
	return w.Firing && edges.areAll(paging.Without(found.extent().Parts, w.announced.Parts))
}

// gather records when a problem that only edges have, and that does not fire yet, has last spread.
func (w *watched) gather(found *watched, edges edgeSet, now time.Time) {
	switch members := found.extent().Parts; {
	case w.Firing || !edges.areAll(members):
		w.spreadAt = time.Time{}
	case w.spreadAt.IsZero() || len(paging.Without(members, w.Witnesses)) > 0:
		w.spreadAt = now
	}
}

// isGathering reports whether a notice waits for further edges. That delays it by at most holdFor.
func (w *watched) isGathering(now time.Time) bool {
	return !w.Firing && now.Sub(w.spreadAt) < gatherEdges && now.Sub(w.since) < w.hold()+holdFor
}
