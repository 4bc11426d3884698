package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// emptiedServices describes the services whose clients the change sends to drained endpoints, even if all are healthy.
func (ck checker) emptiedServices() (list []message.Text) {
	if ck.after.Feature < feature.SteeredRules {
		return ck.legacyEmptiedServices()
	}

	before := newRating(ck.before.State, whatif.ControlsOnly, rateDrains)
	after := newRating(ck.after.State, whatif.ControlsOnly, rateDrains)
	asIs := newRating(ck.after.State, nil, rateIPv6)
	takesFrom := ck.takesFrom()
	for _, o := range ck.after.services(indexOf(ck.after.State).possiblyEmpty(ck.after.State)) {
		if !takesFrom(&o.Spec) {
			continue
		}

		groups := ck.worseOff(&o.Spec, before, after)
		if ck.after.Feature >= feature.DeadIPv6 {
			groups = slices.DeleteFunc(groups, func(g clientGroup) bool { return g.kind == policy.IPv6 && asIs.isHarmless(&o.Spec, g) })
		}

		for _, g := range groups {
			whole := g
			whole.fence = ""
			if g == whole || !slices.Contains(groups, whole) {
				list = append(list, ck.describeEmptied(&o.Spec, g))
			}
		}
	}
	return list
}

// rateDrains rates an answer by whether it has drained endpoints for lack of others. It protects only the kinds of answer
// that the clients' own branch has.
func rateDrains(a *whatif.Answer) (harm, bool) {
	hasKind := func(m steer.Member) bool { return m.Has[a.Kind] }
	undrained := func(m steer.Member) bool { return m.Has[a.Kind] && m.Drained == "" }

	switch {
	case a.Tier == steer.Nothing && !a.IPv4Only, !hasMember(a.Branch, hasKind):
		return harm{}, false
	case !a.Has(whatif.Drained):
		return harm{}, true
	case hasMember(a.Branch, undrained): // a hostname, to which the steering prefers a drained IPv6 address
		return harm{}, true
	}
	return harm{unfit: 1}, true
}

// rateIPv6 finds no harm in an answer that keeps its clients on IPv4, as happens if their IPv6 endpoints are drained and
// down. A drain of those takes nothing away.
func rateIPv6(a *whatif.Answer) (harm, bool) {
	if a.IPv4Only {
		return harm{}, true
	}
	return harm{unfit: 1}, true
}

// hasMember reports whether a branch or its last resort has a member that matches. n may be nil.
func hasMember(n *steer.Node, match func(steer.Member) bool) bool {
	switch {
	case n == nil:
		return false
	case n.Resort != nil && hasMember(n.Resort.Branch, match):
		return true
	case n.Pool != nil:
		return slices.ContainsFunc(n.Pool.Members, match)
	}
	return slices.ContainsFunc(n.Children, func(child *steer.Node) bool { return hasMember(child, match) })
}

// describeEmptied says that a group of a service's clients would get drained endpoints, and what to do instead.
func (ck checker) describeEmptied(svc *policy.Service, g clientGroup) message.Text {
	id := svc.ID()
	if slices.ContainsFunc(ck.controls.put, func(c policy.Control) bool { return c.Target == "service/"+id }) {
		return message.Sprintf("service %s would have no undrained %s server left, because a drain of a service covers all of its pools; "+
			"drain a region, pool or server instead, or send its clients to its last resort with: meridian force down service/%s", id, g.kind, id)
	}

	if g.inside {
		id += " (inside)"
	}

	remedy := ck.liftAdvice(", or", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Selection(), svc, nil) })
	if g.fence != "" {
		return message.Sprintf(`service %s would have no undrained %s endpoint left in %s, and "fence: true" stops those clients from failing over elsewhere, so they would go to drained endpoints; add another region to that branch%s`, id, g.kind, g.fence, remedy)
	}
	if g.kind == policy.IPv6 {
		return message.Sprintf("service %s would have no undrained IPv6 server left, so its IPv6 clients would go to drained servers; give another server an IPv6 address%s", id, remedy)
	}
	return message.Sprintf("service %s would have no undrained %s server left, so all its clients would go to drained servers; add another region to it%s", id, g.kind, remedy)
}
