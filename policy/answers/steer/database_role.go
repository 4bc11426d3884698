package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// followsPrimary reports whether a branch has role: primary and its pool's primary is known. The branch then serves
// only that member, regardless of health and controls, because writes sent elsewhere are rejected or lost. Only a new
// primary replaces it.
func (n *Node) followsPrimary() bool { return n.Role == monitor.RolePrimary && n.Pool.primary() >= 0 }

// primary returns the index of the pool's primary in p.Members, or -1.
func (p *Pool) primary() int {
	return slices.IndexFunc(p.Members, func(m Member) bool { return m.Primary })
}

// Ranks of members in a branch with a role, best first. A rank serves only if no better one is left.
const (
	rankWanted    = iota // for readers, replicas that are not lagging
	rankLagging          // lagging replicas
	rankOtherRole        // for readers, the primary, which all readers together might overload
	rankHidden           // replicas that their manager excludes from reads
	rankUnusable         // down, or a superseded primary, whose data may be wrong
)

// roleRank returns a member's rank in a branch that has a role.
func (e *evaluation) roleRank(n *Node, m *Member) int {
	switch {
	case e.down(m):
		return rankUnusable
	case m.Role == "" && m.Pending:
		return rankWanted // its role is not known yet
	case n.Role == monitor.RolePrimary && m.Role == monitor.RoleReplica:
		return rankOtherRole
	case n.Role == monitor.RolePrimary:
		return rankWanted
	case m.Role == monitor.RolePrimary && !m.Primary && n.Pool.primary() >= 0:
		return rankUnusable
	case m.Role != monitor.RoleReplica:
		return rankOtherRole
	case m.Hidden:
		return rankHidden
	case m.Lagging:
		return rankLagging
	}

	return rankWanted
}

// membersInRole returns the indexes of the members that a branch with a role serves at the evaluation's tier.
func (e *evaluation) membersInRole(n *Node, want func(*Member) bool) []int {
	p := n.Pool
	if n.followsPrimary() {
		if at := p.primary(); want(&p.Members[at]) {
			return []int{at}
		}
		return nil
	}

	worst := rankUnusable
	if e.tier <= Unjudged { // other branches are tried before worse ranks
		worst = rankWanted
	}

	var list []int
	for i := range p.Members {
		m := &p.Members[i]
		if !want(m) || e.drained(m) || (!e.tier.asIfHealthy() && e.down(m)) || (e.tier == Available && m.Pending) || e.limit.excludes(m) {
			continue
		}

		if r := e.roleRank(n, m); r < worst {
			worst, list = r, nil
		} else if r > worst {
			continue
		}
		list = append(list, i)
	}

	if n.Role != monitor.RolePrimary {
		list = e.withoutUnreliable(p, list)
	}

	list = withoutReserves(p, list)
	if n.Role == monitor.RolePrimary && len(list) > 1 {
		return list[:1] // even before a primary is known, writers must go to a single server
	}
	return list
}

// withoutReserves removes the members of weight 0 from list if any other member has a weight.
func withoutReserves(p *Pool, list []int) []int {
	if slices.ContainsFunc(list, func(i int) bool { return p.Members[i].Weight > 0 }) {
		return slices.DeleteFunc(list, func(i int) bool { return p.Members[i].Weight == 0 })
	}
	return list
}

// withoutUnfit removes replicas whose monitor requires the primary, because they reject writes. It applies only at
// tiers that serve down members as if healthy, and keeps them if nothing else is left at all.
func (e *evaluation) withoutUnfit(p *Pool, list []int) []int {
	if !e.tier.asIfHealthy() {
		return list
	}
	rest := slices.DeleteFunc(slices.Clone(list), func(i int) bool { return p.Members[i].Unfit })
	if len(rest) == 0 && e.tier == DrainedDown {
		return list
	}
	return rest
}

// minTimeToFailover returns the minimum time until a branch with role: primary may get another primary. A failover
// comes without warning, so answers normally keep their full TTL. They are short-lived while the primary is missing or
// unconfirmed, or is about to change.
func (p *Pool) minTimeToFailover() units.Duration {
	m := &p.Members[p.primary()]
	if p.Unconfirmed || m.Near || m.Drained != "" || m.Role != monitor.RolePrimary {
		return 1
	}
	return m.Doubt
}

// whyNotInRole returns the reason that a branch with a role skips an otherwise usable member.
func (n *Node) whyNotInRole(m *Member) string {
	switch {
	case n.followsPrimary() && m.Role == monitor.RolePrimary:
		return "also claims to be the primary, but another server takes precedence"
	case n.followsPrimary():
		return "is not the primary"
	case n.Role == monitor.RolePrimary:
		return "is a replica"
	case m.Role == monitor.RolePrimary && !m.Primary && n.Pool.primary() >= 0:
		return "also claims to be the primary, but another server takes precedence"
	case m.Role == monitor.RolePrimary:
		return "is the primary, and a replica is available"
	case m.Hidden:
		return "has the tag noloadbalance, or is not the synchronous standby that the monitor asks for"
	case m.Lagging:
		return "is lagging, and another replica is not"
	}

	return "has an unknown role, and a replica is available"
}

// Writers holds a node's own view of a pool's primary, which supplements the replicated state.
type Writers struct {
	Primary     string // the endpoint whose promotion the node follows; "" for the one in the state
	Unconfirmed bool   // the node has no leader, and no manager names a primary now
	Since       int64  // state clock at which the node began to follow Primary

	// The fields below say what the node sees of an unconfirmed primary, as in [policy.Primary]. They change no answer.
	Observed bool // the others are set
	Lost     int64
	Rivals   string // separated by spaces, so that Writers can be compared
	Assumed  bool
}

// refusesWriters reports whether clients that the tree sends to a pool are refused. Only writers are: a tree that also
// uses the pool's replicas is for readers, even if it falls back to the primary.
func (t *Tree) refusesWriters(p *Pool) bool {
	if !p.Refuses {
		return false
	}
	for _, n := range t.leaves {
		if n.Pool == p && n.Role != monitor.RolePrimary && (n.Role != "" || !p.onlyPrimary) {
			return false
		}
	}
	return true
}
