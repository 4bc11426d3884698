package renames

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A follower finds the targets that one control needs after a change. The control should stay on its servers, whatever
// they are called now, and should not spread to others that were serving.
//
// For example, pool/main is drained, and one change gives two pools new names:
//
//	before: main has endpoint a at 192.0.2.1 (drained), and standby has b at 192.0.2.2
//	after:  old has a, and main has b
//
// The follower takes three steps:
//
//  1. It finds the stale targets, whose names no longer stand for the control's servers. pool/main is stale, because
//     it is now the name of the former standby. See [follower.staleTargets].
//  2. It makes a [plan], which adds targets for the servers that the control would lose. 192.0.2.1 is in
//     endpoint/old/a, and its pool has no other server, so the plan adds pool/old.
//  3. It drops the targets that have no more use, here pool/main. See [plan.drops].
//
// So the drain ends up on pool/old, and the former standby keeps its clients.
type follower struct {
	*Transition
	control *policy.Control
	had     []string   // the control's targets, with the main one first
	related []*Arrival // the arrivals whose origins it covered, or whose servers were deleted from it

	exists func(target string) bool // reports whether the configuration has a target after the change
}

func newFollower(t *Transition, c *policy.Control, related []*Arrival) *follower {
	return &follower{Transition: t, control: c, had: c.Targets(), related: related, exists: cachedExists(t.after)}
}

// targets returns the control's targets after the change: those that stay, in their order, and then the added ones,
// sorted. There is always at least one.
func (f *follower) targets() []string {
	p := f.plan(f.staleTargets())

	staying := slices.DeleteFunc(slices.Clone(f.had), p.drops)
	targets := slices.Concat(staying, p.addedTargets())
	if len(targets) > 0 {
		return targets
	}

	// The control has no server to follow. It stays on the names that no serving endpoint has taken, and so covers any
	// new server there.
	free := slices.DeleteFunc(slices.Clone(f.had), f.isTaken)
	if len(free) > 0 {
		return free
	}

	// Serving endpoints have taken all its names, so it must cover nothing until its own servers return.
	return []string{f.had[0] + placeholderSuffix}
}

// drops reports whether the control gives up one of its targets.
func (p *plan) drops(target string) bool {
	// The name no longer stands for the control's servers.
	if p.stale[target] {
		return true
	}

	// A placeholder is needed only while the control has no other target.
	if isPlaceholder(target) {
		return true
	}

	// The target is still there, even if it is empty now.
	if p.exists(target) {
		return false
	}

	// It was renamed or replaced, and the plan adds other targets for its servers.
	if len(p.added[target]) > 0 {
		return true
	}

	// It was merged into the control's other targets.
	if p.keepsServersOf(target) {
		return true
	}

	// It was deleted, and a later change may bring it back.
	return false
}

// keepsServersOf reports whether a target had servers before the change, and the kept targets now cover them all.
func (p *plan) keepsServersOf(target string) bool {
	covered := map[server]bool{}
	for _, kept := range p.kept {
		for now := range endpointsUnder(p.after, kept) {
			for s := range serversOf(now.Endpoint) {
				covered[s] = true
			}
		}
	}

	hadServers := false
	for old := range endpointsUnder(p.before, target) {
		for s := range serversOf(old.Endpoint) {
			if !covered[s] {
				return false
			}
			hadServers = true
		}
	}
	return hadServers
}
