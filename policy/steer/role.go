package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// follows says whether a branch is for the primary and it is known who that is. Then it serves that one alone, whatever its
// health and the controls on it: writes anywhere else are refused, or lost. Only another primary takes its place.
func (n *Node) follows() bool { return n.Role == policy.RolePrimary && n.Pool.primary() >= 0 }

// primary is the place of the pool's primary among its members, or -1.
func (p *Pool) primary() int {
	return slices.IndexFunc(p.Members, func(m Member) bool { return m.Primary })
}

// The order in which members serve a branch that is for a role; what is worse serves only when nothing better is left.
const (
	rightRole = iota // replicas that keep up, for readers
	lagging          // replicas that do not
	otherRole        // the primary, for readers: all of them at once may be more than it bears
	hidden           // replicas that their manager keeps readers from
	noRole           // down, or a primary whose place another one has taken: what it holds may be wrong
)

// rank is how well a member serves a branch that is for a role.
func (e *evaluation) rank(n *Node, m *Member) int {
	switch {
	case e.down(m):
		return noRole
	case m.Role == "" && m.Pending:
		return rightRole // nobody knows yet
	case n.Role == policy.RolePrimary && m.Role == policy.RoleReplica:
		return otherRole
	case n.Role == policy.RolePrimary:
		return rightRole
	case m.Role == policy.RolePrimary && !m.Primary && n.Pool.primary() >= 0:
		return noRole
	case m.Role != policy.RoleReplica:
		return otherRole
	case m.Hidden:
		return hidden
	case m.Lagging:
		return lagging
	}
	return rightRole
}

// inRole lists the members that a branch for a role gives at the evaluation's tier.
func (e *evaluation) inRole(n *Node, want func(*Member) bool) []int {
	p := n.Pool
	if n.follows() {
		if at := p.primary(); want(&p.Members[at]) {
			return []int{at}
		}
		return nil
	}
	worst := noRole
	if e.tier <= Unjudged { // before that another branch is tried
		worst = rightRole
	}
	var list []int
	for i := range p.Members {
		m := &p.Members[i]
		if !want(m) || e.drained(m) || !e.tier.asIfHealthy() && e.down(m) || e.tier == Available && m.Pending || m.stale(e.good) {
			continue
		}
		if r := e.rank(n, m); r < worst {
			worst, list = r, nil
		} else if r > worst {
			continue
		}
		list = append(list, i)
	}
	list = withoutReserves(p, list)
	if n.Role == policy.RolePrimary && len(list) > 1 {
		return list[:1] // until a primary is known: writers do not belong at several servers
	}
	return list
}

// withoutReserves leaves out members of weight 0 where others are there.
func withoutReserves(p *Pool, list []int) []int {
	if slices.ContainsFunc(list, func(i int) bool { return p.Members[i].Weight > 0 }) {
		return slices.DeleteFunc(list, func(i int) bool { return p.Members[i].Weight == 0 })
	}
	return list
}

// fit leaves out, where what is down serves as if healthy, replicas under a monitor that wants the primary: writers get
// nowhere there. With nothing else left at all they stay.
func (e *evaluation) fit(p *Pool, list []int) []int {
	if !e.tier.asIfHealthy() {
		return list
	}
	rest := slices.DeleteFunc(slices.Clone(list), func(i int) bool { return p.Members[i].Unfit })
	if len(rest) == 0 && e.tier == DrainedDown {
		return list
	}
	return rest
}

// soon is how long it takes at the least until a branch for the primary may have another one. That comes without warning, so
// that answers are as long-lived as ever; they are short-lived while there is no primary, or something is about to happen to it.
func (p *Pool) soon() policy.Duration {
	m := &p.Members[p.primary()]
	if p.Unconfirmed || m.Near || m.Drained != "" || m.Role != policy.RolePrimary {
		return 1
	}
	return m.Doubt
}

// whyNotInRole says why a branch for a role does not serve a member that it could.
func (n *Node) whyNotInRole(m *Member) string {
	switch {
	case n.follows() && m.Role == policy.RolePrimary:
		return "also claims to be the primary, but another server takes precedence"
	case n.follows():
		return "is not the primary"
	case n.Role == policy.RolePrimary:
		return "is a replica"
	case m.Role == policy.RolePrimary && !m.Primary && n.Pool.primary() >= 0:
		return "also claims to be the primary, but another server takes precedence"
	case m.Role == policy.RolePrimary:
		return "is the primary, and a replica is available"
	case m.Hidden:
		return "has the tag noloadbalance"
	case m.Lagging:
		return "is lagging, and another replica is not"
	}
	return "has an unknown role, and a replica is available"
}
