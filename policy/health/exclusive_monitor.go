package health

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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
	holder := longestUp(group)
	if i := choosePrimary(group, holder); i >= 0 {
		holder = i
	}

	passing := 0
	for _, c := range group {
		if c.passing {
			passing++
		}
	}

	for i, c := range group {
		fenced := i != holder && (holder >= 0 || passing > 1)
		v := c.verdict(fenced, now)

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

// longestUp returns the index of the endpoint that has been up longest and stays up, or -1. A provisional verdict
// counts as up, so that a standby does not take the place of an endpoint while its new address is first probed.
func longestUp(group []claim) int {
	longest := -1
	for i, c := range group {
		staysUp := (c.prev.Status == policy.Up || c.prev.Provisional) && (c.v.Status == policy.Up || c.v.Provisional)
		if staysUp && (longest < 0 || c.prev.Since < group[longest].prev.Since) {
			longest = i
		}
	}
	return longest
}

// verdict returns the final verdict on the claim, apart from its rivals and ballots. A fenced endpoint may not be up.
func (c claim) verdict(fenced bool, now int64) policy.Verdict {
	v := c.v
	if fenced && v.Status == policy.Up {
		v = withoutHistory(c.prev)
		v.Waits = policy.WaitsForRival
		v.Revision = c.v.Revision
		if v.Status != policy.Down {
			v.Status, v.Since = policy.Down, now
		}
	}

	if !c.passing && v.Waits == policy.WaitsForRival {
		v.Waits = ""
	}
	if fenced && v.Waits == policy.WaitsForPenalty {
		v.Waits = "" // it would be down even without the penalty
	}

	return v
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
