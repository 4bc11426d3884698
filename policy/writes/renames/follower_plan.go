package renames

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// A plan says which arrivals a control follows, and with which targets, supposing that certain targets are stale. Making
// one changes neither the follower nor another plan, so it can serve as a trial.
//
// For example, pool/main is drained, and a change merges its endpoints a and b into pool standby, which serves. The control
// follows both from pool/main. It cannot add pool/standby, which would drain that pool's own servers too, so it adds
// endpoint/standby/a and endpoint/standby/b.
type plan struct {
	*follower
	stale map[string]bool

	kept     []string            // the control's targets that exist after the change, and are not stale
	followed map[string]string   // by the ID of each arrival that the control follows: the target that it came from
	added    map[string][]string // by such a target: the new target of each of its arrivals
}

// plan returns the plan for a set of stale targets.
func (f *follower) plan(stale map[string]bool) *plan {
	p := &plan{follower: f, stale: stale, followed: map[string]string{}, added: map[string][]string{}}
	for _, target := range f.had {
		if !stale[target] && f.exists(target) {
			p.kept = append(p.kept, target)
		}
	}

	for _, a := range f.related {
		if from := p.followsFrom(a); from != "" {
			p.followed[a.ID()] = from
		}
	}

	// Whether a target fits depends on all the followed arrivals, so this is a second pass.
	fits := p.cachedFits()
	for _, a := range f.related {
		if from := p.followed[a.ID()]; from != "" {
			p.added[from] = append(p.added[from], newTarget(a, from, fits))
		}
	}
	return p
}

// addedTargets returns the targets that the plan adds, sorted and without repeats.
func (p *plan) addedTargets() []string {
	list := slices.Concat(slices.Collect(maps.Values(p.added))...)
	slices.Sort(list)
	return slices.Compact(list)
}

// renames reports whether the plan adds targets in place of one, and all are of its kind.
func (p *plan) renames(target string) bool {
	isOtherKind := func(added string) bool { return policy.TargetKind(added) != policy.TargetKind(target) }
	return len(p.added[target]) > 0 && !slices.ContainsFunc(p.added[target], isOtherKind)
}

// keeps reports whether a target is among the kept ones.
func (p *plan) keeps(target string) bool { return slices.Contains(p.kept, target) }

// followsFrom returns the target from which the control follows an arrival, or "" if it does not follow it.
func (p *plan) followsFrom(a *Arrival) string {
	// The control covers it anyway.
	if coveredBy(a.Placed, p.kept) != "" {
		return ""
	}

	// It is the second half of a rename in two changes, of which the first deleted its server.
	for _, d := range p.returned[a] {
		if p.followsDeleted(a, d) {
			return d.target
		}
	}

	// It has its ID and its server as before, and was under the control. What else it replaces does not matter.
	if a.Was != nil && coveredBy(*a.Was, p.had) != "" {
		return p.replacedTarget(*a.Was, a)
	}

	// It was serving outside the control, and keeps its clients even if it replaces a covered endpoint.
	if p.Served(a) {
		return ""
	}

	from := ""
	for _, old := range a.Replaces {
		// It also stands for an endpoint that was outside the control, or that has merely left it.
		from = p.replacedTarget(old, a)
		if from == "" {
			return ""
		}
	}
	return from
}

// followsDeleted reports whether the control follows an arrival whose server an earlier change deleted.
func (p *plan) followsDeleted(a *Arrival, d deletedServer) bool {
	// It was deleted from another control.
	if d.control.ID != p.control.ID {
		return false
	}

	// The arrival was serving meanwhile.
	if slices.ContainsFunc(a.origins(), p.wasServing) {
		return false
	}

	// The target that covered the server is gone or stale, so the server returns under a new name.
	if !p.keeps(d.target) {
		return true
	}

	// That target is a pool that still exists, but a service gets the arrival's pool in its place.
	pool, isPool := strings.CutPrefix(d.target, policy.TargetPool+"/")
	if isPool && slices.Contains(p.Displaced[a.Pool.Name], pool) {
		return true
	}

	// The server has merely moved out of the target.
	return false
}

// replacedTarget returns the control's target that covered an origin of an arrival, if the change renames or replaces that
// target. Otherwise it returns "".
func (p *plan) replacedTarget(old Placed, a *Arrival) string {
	// The origin was outside the control.
	target := coveredBy(old, p.had)
	if target == "" {
		return ""
	}

	// A service gets a copy of the pool. The original may be deleted by a later change.
	kind := policy.TargetKind(target)
	isCopy := old.ID() != a.ID() && old.staysIn(p.after)
	if isCopy && (kind == policy.TargetPool || kind == policy.TargetEndpoint) {
		return target
	}

	// The target is still there, so the server has merely left it. That is always so for an address.
	if p.keeps(target) {
		return ""
	}

	// The label was removed, and no other was put in its place.
	if kind == policy.TargetLabel && !gainsLabel(old, a) {
		return ""
	}

	return target
}

// gainsLabel reports whether an arrival has a label that one of its origins lacked.
func gainsLabel(old Placed, a *Arrival) bool {
	isNewLabel := func(target string) bool {
		return policy.TargetKind(target) == policy.TargetLabel && !slices.Contains(old.targets(), target)
	}
	return slices.ContainsFunc(a.targets(), isNewLabel)
}

// newTarget returns the target with which a control covers an arrival that it follows from another target. fits is like
// [plan.fits].
func newTarget(a *Arrival, from string, fits func(target, from string) bool) string {
	// A target of the same kind is the likely new name, and also covers the servers that are added to it later.
	for _, target := range a.targets() {
		if mayBeNewName(a, from, target) && fits(target, from) {
			return target
		}
	}

	// A region or a provider was merged into another, but the arrival's pool may still hold only the control's servers.
	kind := policy.TargetKind(from)
	pool := policy.TargetPool + "/" + a.Pool.Name
	if (kind == policy.TargetRegion || kind == policy.TargetProvider) && fits(pool, from) {
		return pool
	}

	// Its own ID covers nothing else.
	return a.ID()
}

// mayBeNewName reports whether one of an arrival's targets may be the new name of the target that it came from.
func mayBeNewName(a *Arrival, from, target string) bool {
	// A rename keeps the kind.
	if policy.TargetKind(target) != policy.TargetKind(from) {
		return false
	}

	// Only labels need the further tests below.
	if policy.TargetKind(target) != policy.TargetLabel {
		return true
	}

	// The server had this label already.
	if a.wasUnder(target) {
		return false
	}

	// A renamed label keeps its key or its value.
	was, _ := policy.ParseTarget(from)
	is, _ := policy.ParseTarget(target)
	return was.Name == is.Name || was.Sub == is.Sub
}

// fits reports whether the control can add a target in place of another without covering an endpoint that it should not.
func (p *plan) fits(target, from string) bool {
	for now := range endpointsUnder(p.after, target) {
		if !p.mayCover(now, from) {
			return false
		}
	}
	return true
}

// cachedFits returns a function like [plan.fits] that searches each target once, however many arrivals it has.
func (p *plan) cachedFits() func(target, from string) bool {
	cache := map[[2]string]bool{}
	return func(target, from string) bool {
		key := [2]string{target, from}
		if _, ok := cache[key]; !ok {
			cache[key] = p.fits(target, from)
		}
		return cache[key]
	}
}

// mayCover reports whether a target that is added in place of from may cover an endpoint.
func (p *plan) mayCover(now Placed, from string) bool {
	// The control follows it.
	if p.followed[now.ID()] != "" {
		return true
	}

	// It is a new server in a renamed target, and would have come under the old name too. That is not so in a copy, whose
	// original the control keeps.
	a := p.arrival(now)
	if a != nil && len(a.origins()) == 0 && !p.keeps(from) {
		return true
	}

	// The control covers it anyway.
	if coveredBy(now, p.kept) != "" {
		return true
	}

	return false
}
