package window

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// watchReturnsFor covers the time for which a removal in island mode can stand in for a later decision of the cluster
// (see [policy.Departure.Replaces]).
const watchReturnsFor = 2 * time.Minute

// recordReturns marks the recent removals in island mode whose endpoints next serves again. The caller must hold t.mu.
func (t *tracker) recordReturns(next *snapshot.Snapshot, at time.Time) {
	endpoints, removals := map[string]bool{}, map[[2]string]*Departure{}
	for i := range t.list {
		if e := &t.list[i]; e.cause == policy.DepartureIsland && e.returnedAt.IsZero() && at.Sub(e.leftAt) < watchReturnsFor {
			endpoints[e.endpoint] = true
			removals[[2]string{e.service, e.endpoint}] = e
		}
	}
	if len(removals) == 0 {
		return
	}

	next.EachServing(endpoints, func(_ int32, service, endpoint string, _ uint32) {
		if e := removals[[2]string{service, endpoint}]; e != nil {
			e.returnedAt = at
			t.changes++
		}
	})
}

// separateUndone keeps a removal in island mode from confirming a decision that its node missed after it had taken the
// endpoint back. Reports of the earlier failure still need the removal, so it stays, with the index of that decision:
// a removal replaces only decisions with a higher index. Its entries in Nodes keep their own.
func (m *departureMerger) separateUndone() {
	decisions := map[[2]string][]*policy.Departure{}
	for _, d := range m.byDecision {
		if key := [2]string{d.Service, d.Endpoint}; !d.DecidedAt.IsZero() {
			decisions[key] = append(decisions[key], d)
		}
	}

	for removal, returnedAt := range m.returned {
		sameNode := func(n policy.NodeDeparture) bool { return n.Node == removal.Nodes[0].Node }
		for _, d := range decisions[[2]string{removal.Service, removal.Endpoint}] {
			if removal.Replaces(d) && !returnedAt.After(d.DecidedAt) && !slices.ContainsFunc(d.Nodes, sameNode) {
				removal.Index = d.Index
			}
		}
	}
}
