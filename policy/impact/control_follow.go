package impact

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
)

// maxFormerly is how many former targets a control remembers, besides those that it has just lost.
const maxFormerly = 16

// A controlIndex holds controls by each of their targets.
type controlIndex map[string][]*policy.Control

// indexControls indexes those controls of s that are in other too. A control on a service has no servers of its own.
func indexControls(s, other *policy.State) controlIndex {
	x := controlIndex{}
	for id, c := range s.Controls.Refs {
		if other.Controls.Has(id) && !strings.HasPrefix(c.Target, "service/") {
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

// FollowedControls returns the controls whose targets the change renames or replaces, with the targets that now cover their
// servers. They are sorted by ID. There are none below feature.Renames.
func (t *Transition) FollowedControls() (list []policy.Control) {
	if t.before.Feature < feature.Renames || t.after.Controls.Len() == 0 {
		return nil
	}

	index := indexControls(t.before, t.after)
	related := map[string][]*Arrival{} // by control: the arrivals that stem from an endpoint that it covered
	for i := range t.Arrivals {
		a := &t.Arrivals[i]
		for _, old := range a.origins() {
			for _, c := range index.covering(old) {
				if n := len(related[c.ID]); n == 0 || related[c.ID][n-1] != a {
					related[c.ID] = append(related[c.ID], a)
				}
			}
		}
	}

	for id, c := range t.after.Controls.All {
		if c.Outage != nil || (related[id] == nil && c.Also == nil) { // a simulated outage lists its own endpoints
			continue
		}

		f := follower{Transition: t, had: c.Targets(), exists: map[string]bool{}, fits: map[string]bool{}}
		if targets := f.targets(related[id]); !slices.Equal(targets, f.had) {
			list = append(list, retarget(c, targets))
		}
	}
	return list
}

// origins returns the endpoints from before the change that an arrival stands for.
func (a *Arrival) origins() []Placed {
	if a.Was == nil {
		return a.Replaces
	}
	return append([]Placed{*a.Was}, a.Replaces...)
}

// retarget returns a control with other targets, the first of which is its main one.
func retarget(c policy.Control, targets []string) policy.Control {
	older := c.Formerly[max(0, len(c.Formerly)-maxFormerly):]
	c.Formerly = slices.DeleteFunc(slices.Concat(older, c.Targets()), func(old string) bool { return slices.Contains(targets, old) })

	c.Target, c.Also = targets[0], nil
	if len(targets) > 1 {
		c.Also = slices.Sorted(slices.Values(targets[1:]))
	}
	return c
}

// A follower finds the new targets of one control.
type follower struct {
	*Transition
	had   []string          // its targets before the change
	kept  []string          // those of them that stay
	heirs map[string]string // by the ID of an endpoint that inherits the control: the target that it inherits from

	exists, fits map[string]bool // results of the methods, by target
}

// targets returns the control's targets after the change, given the arrivals that stem from its endpoints.
func (f *follower) targets(related []*Arrival) []string {
	vacated := map[string]bool{} // the IDs of the endpoints whose servers have other IDs now
	for _, a := range related {
		for _, old := range a.Replaces {
			vacated[old.ID()] = !old.staysIn(f.after)
		}
	}
	f.kept = slices.DeleteFunc(slices.Clone(f.had), func(target string) bool { return vacated[target] || !f.targetExists(target) })

	f.heirs = map[string]string{}
	for _, a := range related {
		if from := f.inheritsFrom(a); from != "" && coveredBy(a.Placed, f.kept) == "" {
			f.heirs[a.ID()] = from
		}
	}

	added := map[string]bool{}
	for _, a := range related {
		if from := f.heirs[a.ID()]; from != "" {
			added[f.successor(a, from)] = true
		}
	}

	if targets := slices.Concat(f.kept, slices.Sorted(maps.Keys(added))); len(targets) > 0 {
		return targets
	}
	return f.had // it covers nothing, or a new server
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

// inheritsFrom returns the renamed or replaced target from which an arrival inherits the control, or "". All the endpoints
// that it stands for must have been covered, so that one that served never inherits.
func (f *follower) inheritsFrom(a *Arrival) (from string) {
	origins := a.Replaces
	switch {
	case a.Was != nil && coveredBy(*a.Was, f.had) != "":
		origins = []Placed{*a.Was}
	case f.Served(a):
		return ""
	}

	for _, old := range origins {
		if from = coveredBy(old, f.had); from == "" || !f.isReplaced(from, old, a) {
			return ""
		}
	}
	return from
}

// isReplaced reports whether the change renames or replaces the target that covered an origin of an arrival. If not, the
// server has merely left it.
func (f *follower) isReplaced(target string, old Placed, a *Arrival) bool {
	switch kind, _, _ := strings.Cut(target, "/"); kind {
	case "address": // it is the server itself
		return false
	case "label": // the removal of a label is no rename
		gained := func(t string) bool { return strings.HasPrefix(t, "label/") && !slices.Contains(old.targets(), t) }
		return !f.targetExists(target) && slices.ContainsFunc(a.targets(), gained)
	case "pool", "endpoint": // a service may get a copy of the pool before the pool is deleted
		if old.ID() != a.ID() && old.staysIn(f.after) {
			return true
		}
	}
	return !slices.Contains(f.kept, target)
}

// targetExists reports whether the configuration still has a target after the change.
func (f *follower) targetExists(target string) bool {
	exists, known := f.exists[target]
	if known {
		return exists
	}

	switch t, _ := policy.ParseTarget(target); t.Kind {
	case "region":
		exists = f.after.Regions.Has(t.Name)
	case "az":
		r := f.after.Region(t.Name)
		exists = r != nil && slices.Contains(r.AZs, t.Sub)
	case "pool":
		exists = f.after.Pools.Has(t.Name)
	case "provider":
		for _, o := range f.after.Regions.Refs {
			exists = exists || o.Spec.Provider == t.Name
		}
	case "address":
		exists = true
	default:
		for range f.after.CoveredEndpoints(t) {
			exists = true
			break
		}
	}

	f.exists[target] = exists
	return exists
}

// successor returns the target that takes an heir over from another: one of the same kind if that fits, or else the heir's
// pool or its own ID.
func (f *follower) successor(a *Arrival, from string) string {
	kind, _, _ := strings.Cut(from, "/")
	for _, target := range a.targets() {
		if strings.HasPrefix(target, kind+"/") && f.targetFits(target) {
			return target
		}
	}

	if pool := "pool/" + a.Pool.Name; (kind == "region" || kind == "provider") && f.targetFits(pool) {
		return pool
	}
	return a.ID()
}

// targetFits reports whether the control can have a target: it covers only heirs, new servers, and what is covered anyway.
func (f *follower) targetFits(target string) bool {
	if fits, known := f.fits[target]; known {
		return fits
	}

	t, _ := policy.ParseTarget(target)
	f.fits[target] = true
	for pool, e := range f.after.CoveredEndpoints(t) {
		p := Placed{f.after.Region(e.RegionOr(pool)), pool, e}
		if f.heirs[p.ID()] == "" && !f.isNew(p) && coveredBy(p, f.kept) == "" {
			f.fits[target] = false
			break
		}
	}
	return f.fits[target]
}

// isNew reports whether an endpoint is an arrival that stands for no earlier one.
func (t *Transition) isNew(p Placed) bool {
	i, _ := slices.BinarySearchFunc(t.Arrivals, p.Pool.Name, func(a Arrival, pool string) int { return strings.Compare(a.Pool.Name, pool) })
	for ; i < len(t.Arrivals) && t.Arrivals[i].Pool.Name == p.Pool.Name; i++ {
		if a := &t.Arrivals[i]; a.Endpoint.Name == p.Endpoint.Name {
			return len(a.origins()) == 0
		}
	}
	return false
}
