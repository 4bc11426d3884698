package steer

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// answerForm selects the members that an evaluation considers, by whether they answer with a CNAME or with addresses.
type answerForm uint8

const (
	anyForm       answerForm = iota // members with the kind of answer; an alias has both families
	anyFamily                       // aliases, and members with an address of either family
	onlyAliases                     // aliases only
	onlyAddresses                   // members with an address of the kind
)

// considers reports whether the evaluation considers a member for a kind of answer.
func (e *evaluation) considers(m *Member, k policy.AnswerKind) bool {
	if m.donor && e.class.skipDonors {
		return false
	}
	if k == policy.IPv6 && (m.addresses.noIPv6 || e.class.skipsIPv6(m) || e.class.isElsewhere(m)) {
		return false
	}

	switch e.form {
	case anyFamily:
		return m.Has[policy.IPv4] || m.Has[policy.IPv6]
	case onlyAliases:
		return m.Alias
	case onlyAddresses:
		return m.Has[k] && !m.Alias
	}
	return m.Has[k]
}

// Mixed reports whether the tree has both aliases and addresses.
func (t *Tree) Mixed() bool { return t.aliases && t.addresses != [2]bool{} }

// HasAddresses reports whether some member other than an alias has an address of a family.
func (t *Tree) HasAddresses(family policy.AnswerKind) bool { return t.addresses[family] }

// evaluateMixed evaluates a tree of aliases and addresses. A CNAME applies to every type (RFC 2181 section 10.1), so
// the share of the aliases must not depend on the family: a client that gets addresses gets no alias for a family they
// lack.
func (t *Tree) evaluateMixed(k policy.AnswerKind, class Class, trace *[]Step) Result {
	deciding, form := t.decidingFamily(), t.decidingForm(class)
	all := t.evaluate(deciding, form, class, false, nil)
	aliases, part := filterShares(all.Shares, func(m *Member) bool { return m.Alias })
	_, rest := filterShares(all.Shares, func(m *Member) bool { return !m.Alias })
	if rest == 0 {
		return t.evaluate(deciding, form, class, false, trace)
	}

	if form == anyFamily && t.mustUseAliases(class) {
		r := t.evaluate(k, onlyAliases, class, false, trace)
		r.Need = sooner(r.Need, all.Need)
		return r
	}

	if part == 0 {
		r := t.evaluateFamily(k, onlyAddresses, class, trace)
		r.Need = sooner(r.Need, all.Need)
		return r
	}

	r := t.evaluate(deciding, form, class, false, trace)
	addresses, found := filterShares(all.Shares, func(m *Member) bool {
		return !m.Alias && m.Has[k] && (k != policy.IPv6 || (m.servesIPv6() && m.addresses.ipv6 == addressWorks))
	})
	if found == 0 || class.ipv4 != nil {
		addresses = append([]Share{}, t.evaluateFamily(k, onlyAddresses, class, nil).Shares...)
	}

	r.Split, r.Picks = true, nil
	r.Shares = []Share{{Name: "aliases", Part: part, Of: aliases}, {Name: "addresses", Part: rest, Of: addresses}}
	flatten(r.Shares, 1, &r.Picks)
	return r
}

// decidingFamily returns the family that decides between aliases and addresses for both, because panic thresholds and
// safety rules count per family.
func (t *Tree) decidingFamily() policy.AnswerKind {
	if t.addresses[policy.IPv4] {
		return policy.IPv4
	}
	return policy.IPv6
}

// decidingForm returns the members that count in the choice between aliases and addresses. Where AAAA answers follow the A
// answers, those with only IPv6 count only if nothing else is available.
func (t *Tree) decidingForm(class Class) answerForm {
	available := func(f answerForm) bool { return t.evaluate(policy.IPv4, f, class, false, nil).Tier < LastResort }
	if t.FollowsIPv4() && (available(anyForm) || !available(anyFamily)) {
		return anyForm
	}
	return anyFamily
}

// mustUseAliases reports whether all clients move to the aliases because one family has no working address left. Far
// fewer clients depend on IPv6, so its loss moves them only to aliases that are known to be up, and are neither drained
// nor a last resort.
func (t *Tree) mustUseAliases(class Class) bool {
	if t.addresses != [2]bool{true, true} {
		return false
	}

	aliases := t.evaluate(policy.IPv4, onlyAliases, class, false, nil)
	if !aliases.works() {
		return false
	}

	legacy := t.Pools[0].legacyAliases
	ordinary := aliases.Tier < LastResort && (legacy || !aliases.GaveWay)
	drainsHold := ordinary && !legacy // a drain gives way only if no alias is in ordinary service

	failed := func(k policy.AnswerKind) bool {
		r := t.evaluate(k, onlyAddresses, class, false, nil)
		return (r.Tier != Nothing && !r.works()) || (r.GaveWay && drainsHold)
	}
	unknown := slices.ContainsFunc(aliases.Picks, func(p Pick) bool { return p.Pool.Members[p.Member].Status == policy.Unknown })
	return failed(policy.IPv4) || (ordinary && !unknown && failed(policy.IPv6))
}

// works reports whether the result has endpoints, none of which is drained or failing and served only for lack of
// others.
func (r *Result) works() bool {
	failing := func(p Pick) bool {
		m := &p.Pool.Members[p.Member]
		return m.Status == policy.Down && m.Fallback == NoFallback
	}
	return r.Tier < LastResort || (r.Tier == LastResort && !slices.ContainsFunc(r.Picks, failing))
}

// filterShares returns the shares of the members that keep accepts, scaled to sum to 1, and the part of the whole that
// they had.
func filterShares(shares []Share, keep func(*Member) bool) (kept []Share, part float64) {
	for _, s := range shares {
		if s.Of != nil {
			var inner float64
			s.Of, inner = filterShares(s.Of, keep)
			s.Part *= inner
		} else if !keep(&s.Pool.Members[s.Member]) {
			continue
		}

		if s.Part > 0 {
			kept = append(kept, s)
		}
	}

	return normalized(kept), sumParts(kept)
}

// SplitPath returns the path of the first branch that shares clients between aliases and addresses by weight, or "".
func (t *Tree) SplitPath() string {
	if !t.Mixed() {
		return ""
	}
	path := ""
	t.Root.findSplit(&path)
	return path
}

// findSplit reports whether a branch has weighted aliases and weighted addresses, and sets path as [Tree.SplitPath]
// describes.
func (n *Node) findSplit(path *string) (aliases, addresses bool) {
	divides := false
	if n.Pool != nil {
		for i := range n.Pool.Members {
			if m := &n.Pool.Members[i]; m.Weight > 0 {
				aliases, addresses = aliases || m.Alias, addresses || !m.Alias
			}
		}
		divides = aliases && addresses && n.Role != monitor.RolePrimary
	}

	groups := map[int][2]bool{} // by group of children that share by weight: has aliases, has addresses
	for _, c := range n.Children {
		alias, address := c.findSplit(path)
		aliases, addresses = aliases || alias, addresses || address
		if c.Weight == 0 || n.Kind == policy.BranchFailover || n.Kind == policy.BranchGeo {
			continue
		}

		group := c.Group
		if n.Kind == policy.BranchWeighted {
			group = 0
		}

		seen := groups[group]
		divides = divides || (seen[0] && address) || (seen[1] && alias)
		groups[group] = [2]bool{seen[0] || alias, seen[1] || address}
	}

	if divides && *path == "" {
		*path = n.Path
	}
	if n.Resort != nil && n.Resort.Branch != nil {
		n.Resort.Branch.findSplit(path)
	}
	return aliases, addresses
}
