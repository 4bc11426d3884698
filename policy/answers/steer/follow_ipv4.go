package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// FollowsIPv4 reports whether AAAA answers are derived from the A answers, which ignore IPv6. That is the default. It is
// false if the families cannot differ, because the tree has only one, or every member has both.
func (t *Tree) FollowsIPv4() bool {
	return t.families == "" && t.addresses == [2]bool{true, true} && t.unevenFamilies
}

// following returns the class for an AAAA query, which holds the A answer and avoids what that avoids.
func (t *Tree) following(class Class) Class {
	class = t.adjusted(policy.IPv4, class)
	class.ipv4 = new(t.evaluateKind(policy.IPv4, class, nil))
	if t.Mixed() { // both families must get the aliases alike
		return class
	}
	return t.adjusted(policy.IPv6, class)
}

// followIPv4 returns the IPv6 addresses of the destination of class.ipv4, or none if it has none in service. IPv6 is
// steered by itself if that destination's IPv6 has failed, if only IPv6 is in service, and for the clients of a pool that
// has only IPv6. Servers that are down are no alternative to a working A answer, because clients would prefer them.
func (t *Tree) followIPv4(f answerForm, class Class, trace *[]Step) Result {
	v4, alone := class.ipv4, t.steerIPv6(f, class, nil)
	d := destinationOf(v4)

	there := class
	there.onlyIPv6 = d.members
	for _, p := range alone.Picks {
		if p.inIPv6Pool() {
			there.onlyIPv6[p.member().ID] = true
		}
	}

	r := t.evaluateIPv6(f, there, nil)
	onlyIPv6Left := len(v4.Picks) == 0 || (alone.works() && !v4.canReplace(&alone))
	failed := v4.works() && (len(r.Picks) > 0 || d.lostIPv6)
	leaves := onlyIPv6Left || (!r.worksLike(v4) && (failed || slices.ContainsFunc(t.ownIPv6(f, class), Pick.inIPv6Pool)))
	deadEnd := leaves && v4.works() && alone.isDeadEnd()
	leaves = leaves && !deadEnd

	switch {
	case leaves:
		r = t.steerIPv6(f, class, trace)
	case trace != nil:
		r = t.evaluateIPv6(f, there, trace)
	}

	switch {
	case leaves:
	case len(r.Picks) == 0 || deadEnd:
		r = Result{Tier: Nothing, IPv4Only: true}
	case t.sticky && !v4.Split && !d.lostIPv6:
		r.stickTo(v4)
	}

	r.Need = sooner(r.Need, sooner(v4.Need, alone.Need))
	return r
}

// A destination describes the IPv6 side of the pools that an A answer leads to.
type destination struct {
	members  map[string]bool // by ID: those in the answer, and those that serve only IPv6 beside them
	lostIPv6 bool            // a member that would serve IPv6 there is down, or its IPv6 is
}

// destinationOf returns the destination of an A answer. Reserves belong to it only if the answer has reserves.
func destinationOf(v4 *Result) destination {
	d := destination{members: map[string]bool{}}
	seen := map[*Pool]bool{}
	for _, p := range v4.Picks {
		picked := p.member()
		if picked.Alias {
			continue
		}

		d.members[picked.ID] = true
		d.lostIPv6 = d.lostIPv6 || picked.addresses.ipv6 != addressWorks
		if seen[p.Pool] {
			continue
		}

		seen[p.Pool] = true
		for i := range p.Pool.Members {
			m := &p.Pool.Members[i]
			if m.Alias || !m.servesIPv6() || (m.Drained != "" && picked.Drained == "") || (m.Weight == 0 && picked.Weight > 0) {
				continue
			}

			d.members[m.ID] = d.members[m.ID] || !m.Has[policy.IPv4]
			standsBy := m.takesOver || picked.Primary // it would not serve beside the picked one if it were up
			d.lostIPv6 = d.lostIPv6 || (m.Status == policy.Down && !standsBy)
		}
	}
	return d
}

// isElsewhere reports whether a member is outside the destination to which the class's AAAA answer is confined.
func (c *Class) isElsewhere(m *Member) bool { return c.onlyIPv6 != nil && !c.onlyIPv6[m.ID] }

// worksLike reports whether an AAAA answer has endpoints whose IPv6 works, and ignores no verdict or drain that the A answer
// respects.
func (r *Result) worksLike(v4 *Result) bool {
	faulty := func(p Pick) bool { return p.member().addresses.ipv6 != addressWorks }
	return r.canReplace(v4) && r.Fallback <= v4.Fallback && !slices.ContainsFunc(r.Picks, faulty)
}

// isDeadEnd reports whether an AAAA answer has only endpoints that are down, and none in a pool that has only IPv6.
func (r *Result) isDeadEnd() bool {
	worthTrying := func(p Pick) bool {
		return p.member().Status != policy.Down || p.member().Fallback != NoFallback || p.inIPv6Pool()
	}
	return len(r.Picks) > 0 && !r.works() && !slices.ContainsFunc(r.Picks, worthTrying)
}

// stickTo keeps the sticky clients whose A answer is in a pool without IPv6 out of the pools of an AAAA answer. They would
// otherwise have a session in each. The shares then have the structure of v4's, so that a client makes the same choices.
func (r *Result) stickTo(v4 *Result) {
	if !r.leavesPoolsOf(v4) || v4.leavesPoolsOf(r) {
		return
	}

	groups := map[*Pool][]Share{}
	for _, p := range r.Picks {
		groups[p.Pool] = append(groups[p.Pool], Share{Name: p.member().ID, Part: p.Probability, Pool: p.Pool, Member: p.Member})
	}
	for pool, group := range groups {
		groups[pool] = normalized(group)
	}

	kept, replaced := map[*Member]float64{}, map[*Pool]float64{}
	for _, p := range v4.Picks {
		if hasMember(groups[p.Pool], p.Member) {
			kept[p.member()] = p.Probability
		} else {
			replaced[p.Pool] += p.Probability
		}
	}

	var picks []Pick
	for _, p := range r.Picks {
		group := groups[p.Pool]
		part := group[slices.IndexFunc(group, func(s Share) bool { return s.Member == p.Member })].Part
		if p.Probability = kept[p.member()] + replaced[p.Pool]*part; p.Probability > 0 {
			picks = append(picks, p)
		}
	}
	r.Shares, r.Picks, r.Partial = withGroups(v4.Shares, groups), picks, true
}

// withGroups returns a copy of shares in which each endpoint that its pool's group lacks is replaced by that group. The
// groups are not copied.
func withGroups(shares []Share, groups map[*Pool][]Share) []Share {
	shares = slices.Clone(shares)
	for i, s := range shares {
		switch group := groups[s.Pool]; {
		case s.Of != nil:
			shares[i].Of = withGroups(s.Of, groups)
		case group == nil:
			shares[i] = Share{Name: s.Name, Part: s.Part, Of: []Share{}}
		case !hasMember(group, s.Member):
			shares[i] = Share{Name: s.Name, Part: s.Part, Of: group}
		}
	}
	return shares
}

// hasMember reports whether a group of one pool's endpoints has a member of that pool.
func hasMember(group []Share, member int) bool {
	return slices.ContainsFunc(group, func(s Share) bool { return s.Member == member })
}

// leavesPoolsOf reports whether other has endpoints in a pool in which r has none.
func (r *Result) leavesPoolsOf(other *Result) bool {
	return slices.ContainsFunc(other.Picks, func(p Pick) bool {
		return !slices.ContainsFunc(r.Picks, func(q Pick) bool { return q.Pool.Name == p.Pool.Name })
	})
}

// member returns the picked endpoint.
func (p Pick) member() *Member { return &p.Pool.Members[p.Member] }

// inIPv6Pool reports whether the pick's pool has no IPv4 address.
func (p Pick) inIPv6Pool() bool {
	return !slices.ContainsFunc(p.Pool.Members, func(m Member) bool { return m.Has[policy.IPv4] && !m.Alias })
}
