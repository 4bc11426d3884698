package steer

import (
	"fmt"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A Band is the part of a class whose draw is in one range. The same members are out for all of its clients.
type Band struct {
	From, To int   // it has the draws from From up to, but not including, To
	Tree     *Tree // steers its clients, and has no moves
	Result

	out selection
}

// Part returns the band's share of its class, from 0 to 1.
func (b *Band) Part() float64 { return float64(b.To-b.From) / 100 }

// AppendBands is like [Tree.Evaluate], but appends the result for each band of the class to list, in the order of the
// draws. The first band is steered as if there were no moves. A tree without moves has only that one.
//
// A move that would harm the clients is left out. Where only one of two can apply, a drain goes before a share, and both
// before a ramp.
func (t *Tree) AppendBands(list []Band, k policy.AnswerKind, class Class) []Band {
	if t.moves == nil {
		return append(list, Band{To: 100, Tree: t, Result: t.Evaluate(k, class, nil)})
	}

	d := divider{t, k, class}
	controlled := d.band(selection{})
	list = append(list, controlled)

	var ramped *Band // controlled, with all ramps that can apply to it, once that is known
	for _, percent := range t.moves.percents {
		for _, c := range t.moves.controls.at(percent) {
			controlled, ramped = d.withControl(&controlled, c), nil
		}

		next := controlled
		if n, _ := slices.BinarySearch(t.moves.ramps, percent+1); n > 0 {
			if ramped == nil {
				ramped = new(d.withAllRamps(&controlled))
			}
			next = d.withRampsUpTo(t.moves.ramps[n-1], &controlled, ramped)
		}

		if last := &list[len(list)-1]; next.out != last.out {
			last.To, next.From = percent, percent
			list = append(list, next)
		}
	}
	return list
}

// A divider finds the bands of one class for one kind of answer.
type divider struct {
	tree  *Tree
	kind  policy.AnswerKind
	class Class
}

// band returns a band of all draws, in which the members of the selected moves are out.
func (d divider) band(out selection) Band {
	tree := d.tree.treeWithout(out)
	r := tree.Evaluate(d.kind, d.class, nil)
	for i := range r.Picks { // callers must see each member as it really is
		r.Picks[i].Pool = d.tree.Pools[slices.Index(tree.Pools, r.Picks[i].Pool)]
	}
	return Band{To: 100, Tree: tree, Result: r, out: out}
}

// withControl returns a band without ramps to which a control is added, or was itself if that would be harmful.
func (d divider) withControl(was *Band, c control) Band {
	all := was.out.controls.with(c)
	if b := d.band(selection{controls: all}); !d.harms(&b, was) {
		return b
	}

	// The clients may need the targets of earlier controls. A share yields to a drain, and a control yields to one of
	// its own kind if it has moved none of these clients.
	fewer := all
	for _, percent := range d.tree.moves.percents {
		for _, earlier := range was.out.controls.at(percent) {
			if (earlier.share && !c.share) || (earlier.share == c.share && d.isIdle(earlier, was.out.controls)) {
				fewer = fewer.without(earlier)
			}
		}
	}

	if fewer != all {
		if b := d.band(selection{controls: fewer}); !d.harms(&b, was) {
			return b
		}
	}
	return *was
}

// isIdle reports whether the answers under a set of controls would be the same without one of them.
func (d divider) isIdle(c control, among controlSet) bool {
	d.kind = d.deciding()
	return slices.Equal(d.band(selection{controls: among}).Picks, d.band(selection{controls: among.without(c)}).Picks)
}

// withAllRamps returns a band to which every ramp is added. A ramp keeps clients where they were during the failure. If they
// had nowhere to be, the members that recovered first have had them all since, and are exempt.
func (d divider) withAllRamps(controlled *Band) Band {
	moves := d.tree.moves
	out := selection{controls: controlled.out.controls, ramps: slices.Max(moves.ramps)}
	for _, r := range moves.recoveries {
		out.warm = r.began
		if b := d.band(out); !d.harms(&b, controlled) && d.hasOlderMember(&b, r) {
			return b
		}
	}

	out.warm = math.MaxInt64 // only the ramps of members that were unreliable are left
	if b := d.band(out); !d.harms(&b, controlled) {
		return b
	}
	return *controlled
}

// hasOlderMember reports whether a band serves a member that was up before a recovery.
func (d divider) hasOlderMember(b *Band, r recovery) bool {
	picks := b.Picks
	if family := d.deciding(); family != d.kind {
		picks = divider{d.tree, family, d.class}.band(b.out).Picks
	}
	return slices.ContainsFunc(picks, func(p Pick) bool { return !r.precedes(&p.Pool.Members[p.Member]) })
}

// deciding returns the kind of answer that decides which moves apply. It is the same for both families in a mixed tree, and
// where IPv6 follows IPv4.
func (d divider) deciding() policy.AnswerKind {
	if (d.tree.Mixed() || d.tree.FollowsIPv4()) && d.kind.IsAddress() {
		return d.tree.decidingFamily()
	}
	return d.kind
}

// withRampsUpTo is like withAllRamps, whose result it takes, for only the ramps up to a percentage.
func (d divider) withRampsUpTo(percent int, controlled, all *Band) Band {
	if percent >= all.out.ramps {
		return *all
	}

	if b := d.band(selection{controls: all.out.controls, ramps: percent, warm: all.out.warm}); !d.harms(&b, controlled) {
		return b
	}
	return *controlled
}

// harms reports whether clients are worse off in one band than they were in another.
func (d divider) harms(is, was *Band) bool {
	ramp := is.out.ramps > 0
	if d.kind == policy.IPv6 && d.tree.FollowsIPv4() {
		return d.harmsFollower(is, was)
	}
	if !d.tree.Mixed() || !d.kind.IsAddress() || d.tree.FollowsIPv4() {
		return is.answersFewer(&was.Result) || is.servesWorse(&was.Result, d.kind, ramp)
	}

	// A CNAME applies to both families, so they must agree. Addresses that lack the other family are still an answer.
	return slices.ContainsFunc([]policy.AnswerKind{policy.IPv4, policy.IPv6}, func(k policy.AnswerKind) bool {
		family := divider{d.tree, k, d.class}
		after, before := family.band(is.out), family.band(was.out)
		return (k == d.tree.decidingFamily() && after.answersFewer(&before.Result)) || after.servesWorse(&before.Result, k, ramp)
	})
}

// harmsFollower is like harms for AAAA answers that follow the A answers. They move only if those may. An empty answer does no
// harm to a client whose A answer leaves for a pool without IPv6.
func (d divider) harmsFollower(is, was *Band) bool {
	d.kind = policy.IPv4
	is4, was4 := d.band(is.out), d.band(was.out)
	switch {
	case d.harms(&is4, &was4):
		return true
	case d.tree.Mixed(): // a CNAME applies to both families, so they must agree
		return false
	}

	emptied := is.answersFewer(&was.Result) && !is4.leavesPoolsOf(&was4.Result)
	return (emptied && !is.Partial) || is.servesWorse(&was.Result, policy.IPv6, is.out.ramps > 0)
}

// answersFewer reports whether more clients get no answer from r than from was.
func (r *Result) answersFewer(was *Result) bool {
	all := func(*Member) bool { return true }
	return r.shareOf(all) < was.shareOf(all)-negligible
}

// servesWorse reports whether r serves more that is down or drained than was does. A ramp is only a precaution, so it must not
// keep clients on a last resort either, or on members that are unreliable or await their first verdict.
func (r *Result) servesWorse(was *Result, k policy.AnswerKind, ramp bool) bool {
	switch {
	case r.Tier.servesDrained() && !was.Tier.servesDrained(), r.GaveWay && !was.GaveWay:
		return true
	case ramp && r.Tier == LastResort && was.Tier != LastResort:
		return true
	}

	// A member may be marked down and still work: while it waits for a penalty, or because its failure domain is down.
	dead := func(m *Member) bool {
		failsProbes := m.Status == policy.Down && m.Measured == policy.Down && m.Fallback == NoFallback && !m.flaky
		return failsProbes || (k == policy.IPv6 && m.HasDeadIPv6())
	}
	unfit := func(m *Member) bool {
		doubtful := m.Pending || (m.Failures.Avoided && m.Failures.Regained == 0)
		return dead(m) || m.Status == policy.Down || m.Drained != "" || (ramp && doubtful)
	}
	return r.shareOf(dead) > was.shareOf(dead)+negligible || r.shareOf(unfit) > was.shareOf(unfit)+negligible
}

// shareOf returns the probability that the answer is a member that matches.
func (r *Result) shareOf(match func(*Member) bool) (share float64) {
	for _, p := range r.Picks {
		if match(&p.Pool.Members[p.Member]) {
			share += p.Probability
		}
	}
	return share
}

// combine returns the result for the whole class of some bands. It has the worst tier that any endpoint is served from.
func combine(bands []Band) Result {
	worst := &bands[0]
	for i := range bands {
		if b := &bands[i]; len(b.Picks) > 0 && (len(worst.Picks) == 0 || b.Tier > worst.Tier) {
			worst = b
		}
	}

	whole := worst.Result
	if len(bands) == 1 {
		return whole
	}

	whole.Picks, whole.Shares = nil, nil
	whole.Split, whole.Partial = false, false
	for _, b := range bands {
		whole.Need = sooner(whole.Need, b.Need)
		for _, p := range b.Picks {
			addPick(&whole.Picks, p.Pool, p.Member, float64(b.Part()*p.Probability))
		}
		if len(b.Shares) > 0 {
			whole.Shares = append(whole.Shares, Share{Name: fmt.Sprint("draw ", b.From), Part: b.Part(), Of: b.Shares})
		}
	}
	return whole
}

// SplitsAliases reports whether a client's band may decide between an alias and addresses. Its network must then always
// get the same band, as with [Result.Split].
func SplitsAliases(bands []Band) bool {
	tree := bands[0].Tree
	if !tree.Mixed() {
		return false
	}

	isAlias := func(m *Member) bool { return m.Alias }
	differs := func(b Band) bool { return math.Abs(b.shareOf(isAlias)-bands[0].shareOf(isAlias)) > negligible }
	sheds := func(p *Pool) bool { return p.Pressure.poolShed != nil || p.Pressure.regionShed != nil }
	return slices.ContainsFunc(bands, differs) || slices.ContainsFunc(tree.Pools, sheds)
}
