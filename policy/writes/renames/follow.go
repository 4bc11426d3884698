package renames

import (
	"iter"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// maxFormerly is how many former targets a control remembers, besides those that it has just lost.
const maxFormerly = 16

// placeholderSuffix is added to the target of a control whose servers are deleted, if serving endpoints take its name. No
// valid name has it, so the control covers nothing until its own servers come back.
const placeholderSuffix = "~deleted"

func isPlaceholder(target string) bool {
	return policy.TargetKind(target) != policy.TargetLabel && strings.HasSuffix(target, placeholderSuffix)
}

// A controlIndex holds controls by each of their targets.
type controlIndex map[string][]*policy.Control

// indexControls indexes those controls of s that are in other too. A control on a service has no servers of its own.
func indexControls(s, other *policy.State) controlIndex {
	x := controlIndex{}
	for id, c := range s.Controls.Refs {
		if other.Controls.Has(id) && policy.TargetKind(c.Target) != policy.TargetService {
			for _, target := range c.Targets() {
				x[target] = append(x[target], c)
			}
		}
	}
	return x
}

// covering returns the controls that cover an endpoint.
func (x controlIndex) covering(p Placed) (list []*policy.Control) {
	for _, target := range p.targets() {
		for _, c := range x[target] {
			if !slices.Contains(list, c) {
				list = append(list, c)
			}
		}
	}
	return list
}

// pools iterates over the pools of s in which the controls may cover something, in order.
func (x controlIndex) pools(s *policy.State) iter.Seq[*policy.Pool] {
	var names []string
	for target := range x {
		t, _ := policy.ParseTarget(target)
		if t.Kind != policy.TargetPool && t.Kind != policy.TargetEndpoint {
			return allPools(s)
		}
		names = append(names, t.Name)
	}

	slices.Sort(names)
	return func(yield func(*policy.Pool) bool) {
		for _, name := range slices.Compact(names) {
			if o := s.Pools.Ref(name); o != nil && !yield(&o.Spec) {
				return
			}
		}
	}
}

func allPools(s *policy.State) iter.Seq[*policy.Pool] {
	return func(yield func(*policy.Pool) bool) {
		for _, o := range s.Pools.Refs {
			if !yield(&o.Spec) {
				return
			}
		}
	}
}

// FollowedControls returns the controls whose targets the change renames or replaces, with the targets that now cover their
// servers. They are sorted by ID. There are none below feature.Renames.
func (t *Transition) FollowedControls() (list []policy.Control) {
	if t.before.Feature < feature.Renames || t.after.Controls.Len() == 0 {
		return nil
	}

	related := map[string][]*Arrival{} // by control; see follower.related
	relate := func(c *policy.Control, a *Arrival) {
		if n := len(related[c.ID]); n == 0 || related[c.ID][n-1] != a {
			related[c.ID] = append(related[c.ID], a)
		}
	}

	index := indexControls(t.before, t.after)
	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for _, old := range a.origins() {
			for _, c := range index.covering(old) {
				relate(c, a)
			}
		}
		for _, d := range t.returned[a] {
			relate(d.control, a)
		}
	}

	for id, c := range t.after.Controls.Refs {
		if c.Outage != nil || !t.before.Controls.Has(id) { // a simulated outage lists its own endpoints
			continue
		}

		// The change touches neither its servers nor its only name.
		if related[id] == nil && c.Also == nil && t.movedInto()[c.Target] == nil {
			continue
		}

		f := newFollower(t, c, related[id])
		if targets := f.targets(); !slices.Equal(targets, f.had) {
			list = append(list, Retarget(*c, targets))
		}
	}
	return list
}

// Retarget returns a control with other targets, the first of which is its main one.
func Retarget(c policy.Control, targets []string) policy.Control {
	older := c.Formerly[max(0, len(c.Formerly)-maxFormerly):]
	c.Formerly = slices.DeleteFunc(slices.Concat(older, c.Targets()), func(old string) bool { return slices.Contains(targets, old) || isPlaceholder(old) })

	c.Target, c.Also = targets[0], nil
	if len(targets) > 1 {
		c.Also = slices.Sorted(slices.Values(targets[1:]))
	}
	return c
}

// coveredBy returns the first of some targets that covers an endpoint, or "".
func coveredBy(p Placed, targets []string) string {
	for _, target := range p.targets() {
		if slices.Contains(targets, target) {
			return target
		}
	}
	return ""
}
