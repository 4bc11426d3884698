package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// evaluateFamily is like evaluate, but applies the service's rule for IPv6.
func (t *Tree) evaluateFamily(k policy.AnswerKind, f answerForm, class Class, trace *[]Step) Result {
	switch {
	case k != policy.IPv6:
		return t.evaluate(k, f, class, t.Together(), trace)
	case class.ipv4 != nil:
		return t.followIPv4(f, class, trace)
	}
	return t.steerIPv6(f, class, trace)
}

// steerIPv6 is like evaluateIPv6, but gives a client no IPv6 address while its IPv4 answer works and the alternative
// would be a last resort, a server that is drained and down, or a region that it was not steered to. Clients prefer IPv6,
// so all that have it would go there.
func (t *Tree) steerIPv6(f answerForm, class Class, trace *[]Step) Result {
	r := t.evaluateIPv6(f, class, trace)
	if t.LegacyIPv6 || !t.addresses[policy.IPv4] {
		return r
	}

	resort := r.Tier >= LastResort && hasResort(r.Shares)
	switchedOff := r.Tier == DrainedDown && !t.Pools[0].legacyIPv6
	if !resort && !switchedOff && (f != onlyAddresses || !r.Together) {
		return r
	}

	v4 := t.evaluate(policy.IPv4, f, class, t.Together(), nil)
	empty := Result{Tier: Nothing, Need: sooner(r.Need, v4.Need), IPv4Only: true}
	switch {
	case v4.lacksIPv6:
		return empty
	case (!resort && !switchedOff) || v4.Tier >= LastResort:
		return r
	}

	if len(t.ownIPv6(f, class)) > 0 {
		empty.Tier = Withheld // the client has IPv6 endpoints of its own, and they have failed
	}
	return empty
}

// ownIPv6 returns the endpoints that a class would get for AAAA if none were down or drained, unless that is a last resort.
func (t *Tree) ownIPv6(f answerForm, class Class) (picks []Pick) {
	e := evaluation{tree: t, tier: DrainedDown, form: f, class: class}
	if own, _ := e.branch(t.Root, policy.IPv6); !hasResort(own) {
		flatten(own, 1, &picks)
	}
	return picks
}

// asResort marks shares as coming from a lastResort branch, and returns them.
func asResort(shares []Share) []Share {
	for i := range shares {
		shares[i].resort = true
	}
	return shares
}

// hasResort reports whether any of the shares comes from a lastResort branch.
func hasResort(shares []Share) bool {
	return slices.ContainsFunc(shares, func(s Share) bool { return s.resort || hasResort(s.Of) })
}

// aliasRegions returns the regions that have usable IPv4 addresses and a usable alias, but are not in dual. An alias
// has both families, so keeping the families together does not take such a region's clients away.
func (t *Tree) aliasRegions(e evaluation, dual map[string]bool) (regions []string) {
	if e.form != onlyAddresses || t.LegacyIPv6 {
		return nil
	}

	usable := func(f answerForm, k policy.AnswerKind, keep func(*Member) bool) (list []string) {
		e.form = f
		for _, n := range t.leaves {
			for _, i := range e.members(n, k, nil) {
				if m := &n.Pool.Members[i]; m.Region != "" && !dual[m.Region] && keep(m) {
					list = append(list, m.Region)
				}
			}
		}
		return list
	}

	aliased := usable(anyForm, policy.IPv6, func(m *Member) bool { return m.Alias })
	return usable(onlyAddresses, policy.IPv4, func(m *Member) bool { return slices.Contains(aliased, m.Region) })
}

// IPv6Standby returns the path of a first choice that has IPv4 addresses but no IPv6, and names its standby that has
// IPv6 addresses, and so gets the IPv6 clients. They are "" if there is none.
func (t *Tree) IPv6Standby() (first, standby string) { return t.Root.ipv6Standby(t.FollowsIPv4()) }

// IdleIPv6Standby is like IPv6Standby for a standby whose IPv6 addresses wait for a failover, because AAAA answers follow
// the A answers.
func (t *Tree) IdleIPv6Standby() (first, standby string) {
	if serving, _ := t.IPv6Standby(); serving != "" {
		return "", ""
	}
	return t.Root.ipv6Standby(false)
}

func (n *Node) ipv6Standby(followsIPv4 bool) (first, standby string) {
	lacks := func(has func(policy.AnswerKind) bool) bool { return has(policy.IPv4) && !has(policy.IPv6) }
	if n.Pool != nil && n.Role == "" && !followsIPv4 {
		weighted := func(k policy.AnswerKind) bool {
			return slices.ContainsFunc(n.Pool.Members, func(m Member) bool { return m.Weight > 0 && m.Has[k] })
		}
		reserve := slices.IndexFunc(n.Pool.Members, func(m Member) bool { return m.Has[policy.IPv6] && !m.Alias })
		if reserve >= 0 && lacks(weighted) {
			return n.Path, n.Pool.Members[reserve].ID
		}
	}

	if n.Kind == policy.BranchFailover || n.Kind == policy.BranchWeighted {
		preferred := Node{Children: n.Children[:min(1, len(n.Children))]}
		if n.Kind == policy.BranchWeighted {
			preferred.Children = slices.DeleteFunc(slices.Clone(n.Children), func(c *Node) bool { return c.Weight == 0 })
		}

		other := slices.IndexFunc(n.Children, func(c *Node) bool { return c.HasAddresses(policy.IPv6) })
		if other >= 0 && lacks(preferred.HasAddresses) && !(followsIPv4 && n.Children[other].HasAddresses(policy.IPv4)) {
			return preferred.Children[0].Path, n.Children[other].Path
		}
	}

	for _, c := range n.Children {
		first, standby = c.ipv6Standby(followsIPv4)
		if first != "" {
			break
		}
	}
	return first, standby
}

// HasAddresses reports whether the branch has an address of a family, apart from its aliases and last resorts.
func (n *Node) HasAddresses(family policy.AnswerKind) bool {
	if n.Pool != nil {
		return slices.ContainsFunc(n.Pool.Members, func(m Member) bool { return m.Has[family] && !m.Alias })
	}
	return slices.ContainsFunc(n.Children, func(c *Node) bool { return c.HasAddresses(family) })
}
