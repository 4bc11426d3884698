package steer

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// A move takes a part of a member's clients away: a share, a step of a gradual drain, or the ramp after a recovery.
// Every client has one draw from 0 to 99 for all moves, and a member is out for the draws at or above its percentage.
// This file builds the trees in which some members are out, and bands.go decides which clients get them.

// A moveSet holds the percentages of the moves in a tree. It is safe for concurrent use.
type moveSet struct {
	percents        []int // sorted and distinct
	controls, ramps percentSet
	warmth          []int64     // see warmthLimits
	applyRules      func(*Tree) // nil if no safety rule covers the service

	mu    sync.Mutex
	trees map[selection]*Tree
}

// A percentSet is a set of the numbers from 0 to 99.
type percentSet [2]uint64

func (s *percentSet) add(percent int) { s[percent/64] |= 1 << (percent % 64) }

func (s percentSet) has(percent int) bool {
	return percent < 100 && s[percent/64]&(1<<(percent%64)) != 0
}

// A selection says which moves take their members out. The zero value selects none.
type selection struct {
	controls percentSet // the controls with these percentages
	ramps    int        // the ramps up to this percentage
	warm     int64      // but no ramp in the pools that began to recover before this time
}

// percentages describes the moves on one member. Each is 100 if there is no such move.
type percentages struct {
	control  int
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
		p.control = m.Share
	}

	// An unreliable member goes down and up by chance, and its clients must not follow that.
	unreliable := m.Failures.Avoided && m.Failures.Regained == 0
	if m.Ramp > 0 && m.Status == policy.Up && m.Forced == "" && !m.takesOver && !m.Primary && !unreliable {
		p.recovery = m.Ramp
	}
	if m.Failures.Avoided && !unreliable {
		p.regained = m.Failures.Regained
	}
	return p
}

// recoveryBegan returns the time at which the first of the pool's ramping members came up. ok is false if it has none.
func (p *Pool) recoveryBegan() (at int64, ok bool) {
	for i := range p.Members {
		if m := &p.Members[i]; m.percentages().recovery < 100 && (!ok || m.Since < at) {
			at, ok = m.Since, true
		}
	}
	return at, ok
}

// recoverySpan is how far apart two pools may come up and still count as equally cold.
const recoverySpan = int64(30 * time.Second)

// warmthLimits returns the useful values of selection.warm, in ascending order. Each exempts more pools than the one
// before, and none exempts all.
func (t *Tree) warmthLimits() (limits []int64) {
	var times []int64
	for _, p := range t.Pools {
		if at, ok := p.recoveryBegan(); ok {
			times = append(times, at)
		}
	}
	slices.Sort(times)

	for i, first := 1, 0; i < len(times); i++ {
		if times[i]-times[first] > recoverySpan {
			limits, first = append(limits, times[i]), i
		}
	}
	return limits
}

// in returns the selection as it applies to a pool.
func (s selection) in(p *Pool) selection {
	if s.warm == 0 {
		return s
	}

	if at, ok := p.recoveryBegan(); ok && at < s.warm {
		s.ramps = 0
	}
	return s
}

// divides reports whether the moves on a pool's members divide the tree's clients. Those of a database's primary must all
// write to the same server.
func (t *Tree) divides(p *Pool) bool {
	return !p.legacyMoves && slices.ContainsFunc(t.leaves, func(n *Node) bool { return n.Pool == p && n.Role != monitor.RolePrimary })
}

// findMoves returns the moves on the tree's members, or nil if there are none.
func (t *Tree) findMoves() *moveSet {
	var controls, ramps percentSet
	for _, p := range t.Pools {
		for i := range p.Members {
			on := p.Members[i].percentages()
			if on == noMoves || !t.divides(p) {
				continue
			}

			if on.control < 100 {
				controls.add(on.control)
			}
			for _, percent := range [...]int{on.recovery, on.regained} {
				if percent < 100 {
					ramps.add(percent)
				}
			}
		}
	}
	if controls == (percentSet{}) && ramps == (percentSet{}) {
		return nil
	}

	found := &moveSet{controls: controls, ramps: ramps, warmth: t.warmthLimits(), trees: map[selection]*Tree{}}
	for percent := range 100 {
		if controls.has(percent) || ramps.has(percent) {
			found.percents = append(found.percents, percent)
		}
	}
	return found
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
				pools[i] = p.without(out.in(p))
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
	next := p
	for i := range p.Members {
		remarks := p.Members[i].remarksWithout(out)
		if remarks == nil {
			continue
		}

		if next == p {
			next = new(*p)
			next.Members = slices.Clone(p.Members)
		}
		next.Members[i].Remarks = remarks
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
	on := m.percentages()
	if !out.controls.has(on.control) && min(on.recovery, on.regained) > out.ramps {
		return nil
	}

	r := new(*m.Remarks)
	switch {
	case out.controls.has(on.control):
		r.Drained, r.GivesWay, r.moving = m.Shared, m.shareGivesWay, true
	case on.recovery <= out.ramps:
		r.Drained, r.moving = byRamp, true
	default:
		r.Failures.Regained = 0
	}
	return r
}
