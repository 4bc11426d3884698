package renames

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// A follower finds the new targets of one control.
type follower struct {
	*Transition
	id      string     // the control's
	had     []string   // its targets before the change
	related []*Arrival // the arrivals that stem from its endpoints

	kept  []string          // those of its targets that still exist and stand for the same servers
	heirs map[string]string // by the ID of an endpoint that inherits the control: the target that it inherits from

	exists, fits map[string]bool // results of the methods, by target
}

// targets returns the control's targets after the change.
func (f *follower) targets() []string {
	vacated := map[string]bool{} // the targets whose servers have other names now
	for _, a := range f.related {
		for _, old := range a.Replaces {
			vacated[old.ID()] = !old.staysIn(f.after)
		}
	}

	for _, target := range f.had {
		switch {
		case f.isTaken(target):
			vacated[target] = true
		case len(f.related) > 0 && kindOf(target) != "endpoint" && f.isReused(target):
			// It was renamed only if its own servers have a name of the same kind.
			trial := maps.Clone(vacated)
			trial[target] = true
			vacated[target] = isRenamed(target, f.chooseHeirs(trial)[target])
		}
	}

	successors := f.chooseHeirs(vacated)
	added := slices.Concat(slices.Collect(maps.Values(successors))...)
	left := slices.DeleteFunc(slices.Clone(f.had), func(target string) bool {
		return vacated[target] || isPlaceholder(target) || (!f.targetExists(target) && (successors[target] != nil || f.isSuperseded(target)))
	})

	if targets := slices.Concat(left, slices.Compact(slices.Sorted(slices.Values(added)))); len(targets) > 0 {
		return targets
	}
	if rest := slices.DeleteFunc(slices.Clone(f.had), f.isTaken); len(rest) > 0 {
		return rest // it covers a new server
	}
	return []string{f.had[0] + placeholderSuffix}
}

// isTaken reports whether the change gives a target's name to endpoints that were serving outside the control. Those that
// merely move into a place or an empty pool join its controls, and so do those that return after an escape.
func (f *follower) isTaken(target string) bool {
	kind := kindOf(target)
	isGone := func(other string) bool { return kindOf(other) == kind && !f.targetExists(other) }
	hasEscaped := func(host string) bool { return slices.Contains(f.after.Controls.Ref(f.id).Escaped, host) }

	for _, old := range f.entrants()[target] {
		if coveredBy(old, f.had) != "" || !f.wasUsed(old) || slices.ContainsFunc(old.hosts(), hasEscaped) {
			continue
		}
		if kind == "endpoint" || (kind == "pool" && hasEndpoints(f.before, target)) || slices.ContainsFunc(old.targets(), isGone) {
			return f.isReused(target)
		}
	}
	return false
}

// chooseHeirs sets kept and heirs for the case that some targets are vacated. It returns the new targets that the control
// then needs, by the one that they succeed.
func (f *follower) chooseHeirs(vacated map[string]bool) map[string][]string {
	f.kept = slices.DeleteFunc(slices.Clone(f.had), func(target string) bool { return vacated[target] || !f.targetExists(target) })
	f.heirs, f.fits = map[string]string{}, map[string]bool{}
	for _, a := range f.related {
		if from := f.inheritsFrom(a); from != "" && coveredBy(a.Placed, f.kept) == "" {
			f.heirs[a.ID()] = from
		}
	}

	found := map[string][]string{}
	for _, a := range f.related {
		if from := f.heirs[a.ID()]; from != "" {
			found[from] = append(found[from], f.successor(a, from))
		}
	}
	return found
}

func kindOf(target string) string {
	kind, _, _ := strings.Cut(target, "/")
	return kind
}

// isRenamed reports whether a target has successors, and all are of its kind.
func isRenamed(target string, successors []string) bool {
	return len(successors) > 0 && !slices.ContainsFunc(successors, func(s string) bool { return kindOf(s) != kindOf(target) })
}

// isReused reports whether the name of an endpoint, a pool or a place has servers after the change, but none that it had.
func (f *follower) isReused(target string) (reused bool) {
	if !slices.Contains([]string{"endpoint", "pool", "az", "region", "provider"}, kindOf(target)) {
		return false
	}

	wasCovered := func(old Placed) bool { return slices.Contains(old.targets(), target) }
	for p := range endpointsUnder(f.after, target) {
		if a := f.arrival(p); a == nil || slices.ContainsFunc(a.origins(), wasCovered) {
			return false
		}
		reused = true
	}
	return reused
}

// isSuperseded reports whether the change deletes a target whose servers all stay under the control's other targets. Any
// other deleted target stays in the control, in case it comes back.
func (f *follower) isSuperseded(target string) (superseded bool) {
	covered := map[server]bool{}
	for _, kept := range f.kept {
		for p := range endpointsUnder(f.after, kept) {
			for s := range serversOf(p.Endpoint) {
				covered[s] = true
			}
		}
	}

	for old := range endpointsUnder(f.before, target) {
		for s := range serversOf(old.Endpoint) {
			if !covered[s] {
				return false
			}
			superseded = true
		}
	}
	return superseded
}

// inheritsFrom returns the renamed or replaced target from which an arrival inherits the control, or "". All the endpoints
// that it stands for must have been covered, so that one that served never inherits.
func (f *follower) inheritsFrom(a *Arrival) (from string) {
	for _, back := range f.comebacks[a] {
		pool, isPool := strings.CutPrefix(back.target, "pool/")
		replaced := !slices.Contains(f.kept, back.target) || (isPool && slices.Contains(f.Displaced[a.Pool.Name], pool))
		if back.control.ID == f.id && replaced && !slices.ContainsFunc(a.origins(), f.wasUsed) {
			return back.target
		}
	}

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
	switch kindOf(target) {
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
		exists = hasEndpoints(f.after, target)
	}

	f.exists[target] = exists
	return exists
}

// successor returns the target that takes an heir over from another: one of the same kind if that fits, or else the heir's
// pool or its own ID.
func (f *follower) successor(a *Arrival, from string) string {
	kind := kindOf(from)
	for _, target := range a.targets() {
		if kindOf(target) == kind && (kind != "label" || isRenamedLabel(a, from, target)) && f.targetFits(target, from) {
			return target
		}
	}

	if pool := "pool/" + a.Pool.Name; (kind == "region" || kind == "provider") && f.targetFits(pool, from) {
		return pool
	}
	return a.ID()
}

// isRenamedLabel reports whether a label is new to an arrival, and has the key or the value of a former one.
func isRenamedLabel(a *Arrival, former, label string) bool {
	was, _ := policy.ParseTarget(former)
	is, _ := policy.ParseTarget(label)
	had := func(old Placed) bool { return slices.Contains(old.targets(), label) }

	return (was.Name == is.Name || was.Sub == is.Sub) && !slices.ContainsFunc(a.origins(), had)
}

// targetFits reports whether a target can succeed another: it covers only heirs, and what is covered anyway. It may cover
// new servers too, unless the control keeps the other target.
func (f *follower) targetFits(target, from string) bool {
	key := target + " " + from
	if fits, known := f.fits[key]; known {
		return fits
	}

	f.fits[key] = true
	for p := range endpointsUnder(f.after, target) {
		a := f.arrival(p)
		joins := a != nil && len(a.origins()) == 0 && !slices.Contains(f.kept, from)
		if f.heirs[p.ID()] == "" && !joins && coveredBy(p, f.kept) == "" {
			f.fits[key] = false
			break
		}
	}
	return f.fits[key]
}
