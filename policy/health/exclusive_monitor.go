package health

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// A claim is the provisional verdict on a check whose monitor is exclusive.
type claim struct {
	check   int
	prev, v policy.Verdict
	passing bool // the vantages agree that the endpoint is up
}

// resolveExclusive lets at most one endpoint per pool be up under an exclusive monitor (fencing), and returns the
// resulting edges. An endpoint that is up stays up while it passes. Others that pass wait, and each lists its rivals.
// If several pass while none is up, all stay down, because the right one cannot be determined.
func resolveExclusive(checks []policy.Check, claims []claim, box *ballotBox, now int64) (edges []policy.VerdictChange) {
	for len(claims) > 0 {
		group := claims[:1]
		of := func(c claim) (pool, monitor string) {
			pool, _, _ = strings.Cut(checks[c.check].ID, "/")
			return pool, checks[c.check].Monitor.Name
		}
		pool, monitor := of(group[0])
		var rest []claim
		for _, c := range claims[1:] {
			if p, m := of(c); p == pool && m == monitor {
				group = append(group[:len(group):len(group)], c)
			} else {
				rest = append(rest, c)
			}
		}

		claims = rest
		edges = append(edges, resolveExclusiveGroup(checks, group, box, now)...)
	}

	return edges
}

// resolveExclusiveGroup applies resolveExclusive's rule to the claims of one pool and monitor.
func resolveExclusiveGroup(checks []policy.Check, group []claim, box *ballotBox, now int64) (edges []policy.VerdictChange) {
	holder, claiming := -1, 0 // holder is the endpoint that has been up longest, if any
	for i, c := range group {
		if c.prev.Status == policy.Up && c.v.Status == policy.Up && (holder < 0 || c.prev.Since < group[holder].prev.Since) {
			holder = i
		}
		if c.passing {
			claiming++
		}
	}

	if i := choosePrimary(group, holder); i >= 0 {
		holder = i
	}

	for i, c := range group {
		v := c.v
		if v.Status == policy.Up && i != holder && (holder >= 0 || claiming > 1) {
			v = c.prev
			v.Waits, v.Revision = policy.WaitsForRival, c.v.Revision
			if v.Status != policy.Down {
				v.Status, v.Since = policy.Down, now
			}
		}

		if !c.passing && v.Waits == policy.WaitsForRival {
			v.Waits = ""
		}
		if v.Waits == policy.WaitsForPenalty && i != holder && (holder >= 0 || claiming > 1) {
			v.Waits = "" // it would be down even without the penalty
		}

		v.Rivals = nil
		for j, other := range group {
			if j != i && c.passing && other.passing {
				v.Rivals = append(v.Rivals, checks[other.check].Endpoint)
			}
		}

		if verdictChanged(c.prev, v) {
			v.Ballots = storedBallots(box.ballotsFor(c.check)) // copy: the ballots of prev are immutable
			edges = append(edges, box.edge(c.check, c.prev, v))
		}
	}

	return edges
}

// choosePrimary returns the index of the claimant that the cluster manager names or that was promoted last. It returns
// -1 if neither decides.
func choosePrimary(group []claim, holder int) int {
	var statuses []policy.ReplicationStatus
	var indexes []int
	at := -1
	for i, c := range group {
		if c.passing && c.v.Standing != nil && c.v.Standing.Role == monitor.RolePrimary {
			if i == holder {
				at = len(indexes)
			}
			statuses, indexes = append(statuses, *c.v.Standing), append(indexes, i)
		}
	}

	if i, by := policy.ChoosePrimary(statuses, at); i >= 0 && by != policy.ByIncumbency {
		return indexes[i]
	}
	return -1
}
