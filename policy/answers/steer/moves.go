package steer

import (
	"cmp"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A move takes a part of a member's clients away: a share, a step of a gradual drain, or the ramp after a recovery.
// Every client has one draw from 0 to 99 for all moves, and a member is out for the draws at or above its percentage.
// This file builds the trees in which some members are out, and bands.go decides which clients get them.

// A moveSet holds the moves in a tree. It is safe for concurrent use.
type moveSet struct {
	percents   []int // of all moves, sorted and distinct
	controls   controlSet
	ramps      []int       // sorted and distinct
	recoveries []recovery  // in the order of time
	applyRules func(*Tree) // nil if no safety rule covers the service

	mu    sync.Mutex
	trees map[selection]*Tree
}

// A control stands for all gradual drains, or all shares, at one percentage. They apply together or not at all.
type control struct {
	percent int
	share   bool
}

// A controlSet is a set of controls with percentages from 0 to 100.
type controlSet [4]uint64

// bit returns the word of a controlSet that has the control, and its mask.
func (c control) bit() (word int, mask uint64) {
	word = c.percent / 64
	if c.share {
		word += 2
	}
	return word, 1 << (c.percent % 64)
}

func (s controlSet) has(c control) bool {
	word, mask := c.bit()
	return s[word]&mask != 0
}

func (s controlSet) with(c control) controlSet {
	word, mask := c.bit()
	s[word] |= mask
	return s
}

func (s controlSet) without(c control) controlSet {
	word, mask := c.bit()
	s[word] &^= mask
	return s
}

// at returns the set's controls with a percentage, drains first.
func (s controlSet) at(percent int) []control {
	return slices.DeleteFunc([]control{{percent, false}, {percent, true}}, func(c control) bool { return !s.has(c) })
}

// A selection says which moves take their members out. The zero value selects none.
type selection struct {
	controls controlSet
	ramps    int   // the ramps up to this percentage
	warm     int64 // except those of the members that came up before this time
}

// percentages describes the moves on one member. Each is 100 if there is no such move.
type percentages struct {
	kept     int // by its control
	recovery int // the ramp after it was down
	regained int // the ramp after it was unreliable
}

var noMoves = percentages{100, 100, 100}

// percentages returns the moves on a member.
func (m *Member) percentages() percentages {
	p := noMoves
	if m.Drained != "" {
		return p
	}

	if m.Share > 0 {
		p.kept = m.Share
	}
	if m.Ramp > 0 && m.Status == policy.Up && m.Forced == "" && !m.takesOver && !m.Primary {
		p.recovery = m.Ramp
	}
	if m.Failures.Avoided && m.Failures.Regained > 0 {
		p.regained = m.Failures.Regained
	}
	return p
}

// control returns the control that limits the member. Its percentage is 100 if there is none.
func (m *Member) control() control { return control{m.percentages().kept, !m.sharedByDrain} }

// rampsOut reports whether the selection takes a member out for its recovery.
func (s selection) rampsOut(m *Member) bool {
	return m.percentages().recovery <= s.ramps && m.Since >= s.warm
}

// A recovery is a group of ramping members that came up together, which is as far apart as their probes can make it.
type recovery struct {
	began int64 // when the first of them came up
	skew  units.Duration
}

// findRecoveries returns the recoveries of the tree's members, earliest first.
func (t *Tree) findRecoveries() (list []recovery) {
	var ramping []*Member
	for _, p := range t.Pools {
		for i := range p.Members {
			if m := &p.Members[i]; m.percentages().recovery < 100 {
				ramping = append(ramping, m)
			}
		}
	}
	slices.SortFunc(ramping, func(a, b *Member) int { return cmp.Compare(a.Since, b.Since) })

	for _, m := range ramping {
		if list == nil || m.Since-list[len(list)-1].began > int64(m.probeSkew) {
			list = append(list, recovery{m.Since, m.probeSkew})
		}
	}
	return list
}

// precedes reports whether the recovery happened before a member came back, or together with it.
func (r recovery) precedes(m *Member) bool { return m.recovered && m.Since >= r.began-int64(r.skew) }

// divides reports whether the moves on a pool's members divide the tree's clients. Those of a database's primary must all
// write to the same server.
func (t *Tree) divides(p *Pool) bool {
	return !p.legacyMoves && slices.ContainsFunc(t.leaves, func(n *Node) bool { return n.Pool == p && n.Role != monitor.RolePrimary })
}

// findMoves returns the moves on the tree's members, or nil if there are none.
func (t *Tree) findMoves() *moveSet {
	var controls controlSet
	var percents, ramps []int
	for _, p := range t.Pools {
		for i := range p.Members {
			m := &p.Members[i]
			on := m.percentages()
			if on == noMoves || !t.divides(p) {
				continue
			}

			if c := m.control(); c.percent < 100 && !controls.has(c) {
				controls, percents = controls.with(c), append(percents, c.percent)
			}

			if t.tolerated > 0 { // all members go down and up by chance, and their clients must not follow that
				continue
			}
			for _, percent := range [...]int{on.recovery, on.regained} {
				if percent < 100 && !slices.Contains(ramps, percent) {
					ramps, percents = append(ramps, percent), append(percents, percent)
				}
			}
		}
	}
	if percents == nil {
		return nil
	}

	slices.Sort(percents)
	slices.Sort(ramps)
	return &moveSet{percents: slices.Compact(percents), controls: controls, ramps: ramps, recoveries: t.findRecoveries(), trees: map[selection]*Tree{}}
}

// HasMoves reports whether a share, a gradual drain or a ramp may divide the tree's clients into several bands.
func (t *Tree) HasMoves() bool { return t.moves != nil }

// treeWithout returns the tree in which the members of the selected moves are out, and the other moves do not exist.
func (t *Tree) treeWithout(out selection) *Tree {
	t.moves.mu.Lock()
	defer t.moves.mu.Unlock()
	if known := t.moves.trees[out]; known != nil {
		return known
	}

	tree := new(*t)
	tree.moves = nil
	if out != (selection{}) {
		pools := slices.Clone(t.Pools)
		for i, p := range pools {
			if t.divides(p) {
				pools[i] = p.without(out)
			}
		}

		tree = t.copyWith(pools)
		if t.moves.applyRules != nil {
			t.moves.applyRules(tree)
		}
	}

	t.moves.trees[out] = tree
	return tree
}

// without returns the pool in which the members of the selected moves are out. That is p itself if it has none.
func (p *Pool) without(out selection) *Pool {
	remarks := make([]*Remarks, len(p.Members))
	for i := range p.Members {
		remarks[i] = p.Members[i].remarksWithout(out)
	}
	p.keepNeeded(remarks)

	next := p
	for i, r := range remarks {
		if r == nil {
			continue
		}

		if next == p {
			next = new(*p)
			next.Members = slices.Clone(p.Members)
		}
		next.Members[i].Remarks = r
	}

	if next != p {
		next.UpdatePanic()
	}
	return next
}

// byRamp stands for the control in [Remarks.Drained] of a member that its ramp takes out.
const byRamp = "ramp"

// remarksWithout returns the remarks that take the member out, or nil if none of its moves is selected. A control and a
// recovery drain it. A member that was unreliable counts as unreliable again, so that its clients leave only for a
// clearly better one.
func (m *Member) remarksWithout(out selection) *Remarks {
	controlled, ramping := out.controls.has(m.control()), out.rampsOut(m)
	if !controlled && !ramping && m.percentages().regained > out.ramps {
		return nil
	}

	r := new(*m.Remarks)
	switch {
	case controlled:
		r.Drained, r.GivesWay, r.moving = m.Shared, m.shareGivesWay, true
	case ramping:
		r.Drained, r.moving = byRamp, true
	default:
		r.Failures.Regained = 0
	}
	return r
}
