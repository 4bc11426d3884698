package steer

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// members returns the indexes of the members of a pool branch that may serve at the evaluation's tier. If only is not
// nil, members outside those regions are dropped last, so that dropping them never activates a reserve.
func (e *evaluation) members(n *Node, k policy.AnswerKind, only map[string]bool) []int {
	list := e.eligibleMembers(n, func(m *Member) bool { return e.considers(m, k) })
	if only != nil {
		list = slices.DeleteFunc(list, func(i int) bool { return !only[n.Pool.Members[i].Region] })
	}
	return list
}

// eligibleMembers returns the indexes of the members that want accepts and the tier allows. It drops unknown members if
// another is up, and reserves if another has a weight. Provisional members count as up while the pool is too small
// without them.
func (e *evaluation) eligibleMembers(n *Node, want func(*Member) bool) []int {
	if n.Role != "" {
		return e.membersInRole(n, want)
	}

	p := n.Pool
	var candidates []int
	up, active := false, 0 // active counts the members that are up and are not reserves
	panics := p.panicsFor(want)
	for i := range p.Members {
		m := &p.Members[i]
		down := e.down(m) && !(panics && p.panicKeeps(m))
		if !want(m) || e.drained(m) || (!e.tier.asIfHealthy() && down) || (e.tier == Available && m.Pending && !m.Provisional) || e.limit.excludes(m) {
			continue
		}

		up = up || m.Status == policy.Up
		if m.Status == policy.Up && m.Weight > 0 {
			active++
		}
		candidates = append(candidates, i)
	}

	if up && !e.tier.asIfHealthy() {
		candidates = slices.DeleteFunc(candidates, func(i int) bool {
			m := &p.Members[i]
			return m.Status == policy.Unknown && (!m.Provisional || active >= max(1, p.Min) || (m.Weight == 0 && p.Min <= 1))
		})
	}
	return withoutReserves(p, e.withoutUnreliable(p, e.withoutUnfit(p, candidates)))
}

// downBefore reports whether a member went down before cutoff, and so is not among the last good ones.
func (m *Member) downBefore(cutoff int64) bool { return m.failed() && m.Fell < cutoff }

// pool returns the distribution of a pool branch, with the same results as branch.
func (e *evaluation) pool(n *Node, k policy.AnswerKind) (shares []Share, need units.Duration) {
	p := n.Pool
	members := e.members(n, k, e.regions)
	at := e.beginStep(n)
	if e.tier <= Unjudged && !n.followsPrimary() {
		if n := len(e.eligibleMembers(n, func(*Member) bool { return true })); n < p.Min {
			if n > 0 {
				e.traceDropped(at, "pool %s: %d of its servers are available, %d needed", p.Name, n, p.Min)
			}
			members = nil
		}
	}

	if n.followsPrimary() {
		return e.primary(n, k, members, at)
	}

	parts, kept := e.memberParts(p, k, members)
	shed := min(e.class.Shed[p.Name], 1-1e-9) // a pool that sheds everything still serves clients that have nowhere else to go
	for j, i := range members {
		shares = append(shares, Share{Name: p.Members[i].ID, Part: parts[j] * (1 - shed) * kept, Pool: p, Member: i})
	}

	for i := range p.Members {
		if m := &p.Members[i]; e.considers(m, k) && (!e.drained(m) || m.moving) {
			need = sooner(need, m.minTimeToChange())
		}
	}

	if why := e.class.avoided[p.Name]; why != "" && len(shares) > 0 {
		e.traceDropped(at, "pool %s: %s", p.Name, why)
	} else if shed > 0 && len(shares) > 0 {
		e.traceDropped(at, "pool %s: sheds %.1f %% of these clients because it is short of capacity", p.Name, shed*100)
	}
	if len(members) > 0 && kept < 1 {
		e.traceDropped(at, "pool %s: keeps %.0f %% of these clients (%s), as long as the rest can go elsewhere", p.Name, kept*100, p.Members[members[0]].Shared)
	}

	e.traceMembers(at, n, k, members)
	return shares, need
}

// primary gives all of a branch's clients to the pool's primary.
func (e *evaluation) primary(n *Node, k policy.AnswerKind, members []int, at *int) (shares []Share, need units.Duration) {
	for _, i := range members {
		m := &n.Pool.Members[i]
		shares = append(shares, Share{Name: m.ID, Part: 1, Pool: n.Pool, Member: i})
		switch {
		case n.Pool.Unconfirmed:
			e.traceNote(at, "%s was the primary, but this node is behind or has no leader, and no cluster manager confirms it", m.ID)
		case m.Drained != "":
			e.traceNote(at, "%s is drained by control %s, but receives writes until another server is promoted", m.ID, m.Drained)
		case m.Role != monitor.RolePrimary:
			e.traceNote(at, "%s was the primary, and no other server has been promoted yet", m.ID)
		}
	}

	e.traceMembers(at, n, k, members)
	return shares, n.Pool.minTimeToFailover()
}

// memberParts divides a pool's clients among the serving members by weight, or evenly if all are reserves. kept is the
// fraction of clients that stays in the pool.
func (e *evaluation) memberParts(p *Pool, k policy.AnswerKind, members []int) (parts []float64, kept float64) {
	if p.legacyMoves {
		return e.legacyParts(p, k, members)
	}

	total := 0
	for _, i := range members {
		total += p.Members[i].Weight
	}

	parts = make([]float64, len(members))
	for j, i := range members {
		parts[j] = 1 / float64(len(members))
		if total > 0 {
			parts[j] = float64(p.Members[i].Weight) / float64(total)
		}
	}
	return parts, 1
}

// lastGoodSpan is how long before the most recent failure an endpoint may have gone down and still be among the last
// good ones. A region does not fail in one instant.
const lastGoodSpan = int64(time.Minute)

// resort returns a branch's distribution under its lastResort, when nothing in the tree is available.
func (e *evaluation) resort(n *Node, k policy.AnswerKind) (shares []Share, need units.Duration) {
	outer := e.limit
	defer func() { e.limit = outer }()

	e.limit = resortLimit{}
	at := e.beginStep(n)
	e.traceNote(at, "nothing is available in the whole tree, and lastResort is %s", n.Resort.text())

	switch {
	case n.Resort.Branch != nil:
		current := e.pass
		defer func() { e.pass = current }()

		for _, e.pass = range e.tree.passes() {
			if e.tier > current.tier {
				break
			}

			shares, need = e.branch(n.Resort.Branch, k)
			if len(shares) > 0 {
				return asResort(shares), need
			}
		}

		e.pass = current // the last resort's endpoints are all drained
		return e.branchWithoutResort(n, k)
	case n.Resort.Mode == policy.ResortNoData:
		trace := e.trace
		e.trace = nil
		shares, need = e.branchWithoutResort(n, k)
		e.trace = trace
		e.withheld = e.withheld || len(shares) > 0
		return nil, need
	case n.Resort.Mode == policy.ResortResponsive:
		return e.mostResponsive(n, k)
	case n.Resort.Mode == policy.ResortLastGood:
		newest := n.latestFailure(func(m *Member) bool { return e.considers(m, k) })
		e.limit.cutoff = newest - min(newest, lastGoodSpan)
	}

	return e.branchWithoutResort(n, k)
}

// latestFailure returns the time at which the last of a branch's undrained endpoints went down.
func (n *Node) latestFailure(want func(*Member) bool) (since int64) {
	if n.Pool != nil {
		for i := range n.Pool.Members {
			if m := &n.Pool.Members[i]; want(m) && m.Drained == "" && m.failed() {
				since = max(since, m.Fell)
			}
		}
	}

	for _, c := range n.Children {
		since = max(since, c.latestFailure(want))
	}
	return since
}

// text returns the lastResort's mode, or the path of its branch.
func (r *Resort) text() string {
	if r.Branch != nil {
		return r.Branch.Path
	}
	return r.Mode
}
