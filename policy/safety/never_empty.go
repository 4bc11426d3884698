package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/internal/whatif"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// emptiedServices describes the services whose clients the change sends to drained endpoints, even if all are healthy.
func (ck checker) emptiedServices() (list []message.Text) {
	if ck.after.Feature < feature.SteeredRules {
		return ck.legacyEmptiedServices()
	}

	before := newRating(ck.before.State, whatif.ControlsOnly, rateDrains)
	after := newRating(ck.after.State, whatif.ControlsOnly, rateDrains)
	for _, o := range ck.affectedServices() {
		groups := ck.worseOff(&o.Spec, before, after)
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

// rateDrains rates an answer by whether it has drained endpoints for lack of others.
func rateDrains(side whatif.Side, a *whatif.Answer) (harm, bool) {
	switch {
	case a.Tier == steer.Nothing && !a.IPv4Only, a.Fence != "" && !hasKind(a.Branch, a.Kind):
		return harm{}, false
	case !a.Has(whatif.Drained):
		return harm{}, true
	}

	// An undrained hostname has both families, even where the steering prefers a drained address to it.
	side.Tree = new(*side.Tree)
	side.Tree.PerFamily = true
	apart := side.Answer(a.Clients, a.Kind)
	if apart.Has(whatif.Drained) {
		return harm{unfit: 1}, true
	}
	return harm{}, true
}

// hasKind reports whether a branch or its last resort has endpoints for a kind of answer. n may be nil.
func hasKind(n *steer.Node, k policy.AnswerKind) bool {
	switch {
	case n == nil:
		return false
	case n.Resort != nil && hasKind(n.Resort.Branch, k):
		return true
	case n.Pool != nil:
		return slices.ContainsFunc(n.Pool.Members, func(m steer.Member) bool { return m.Has[k] })
	}
	return slices.ContainsFunc(n.Children, func(child *steer.Node) bool { return hasKind(child, k) })
}

// describeEmptied says that a group of a service's clients would get drained endpoints, and what to do instead.
func (ck checker) describeEmptied(svc *policy.Service, g clientGroup) message.Text {
	id := svc.ID()
	if slices.ContainsFunc(ck.controls.put, func(c policy.Control) bool { return c.Target == "service/"+id }) {
		return message.Sprintf("service %s would have no undrained %s endpoint left, because a control on a service covers all of its pools; "+
			"drain a region, pool or endpoint instead, or send its clients to its last resort with: meridian force down service/%s", id, g.kind, id)
	}

	if g.inside {
		id += " (inside)"
	}

	remedy := ck.liftAdvice(", or", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Target, svc, nil) })
	if g.fence != "" {
		return message.Sprintf(`service %s would have no undrained %s endpoint left in %s, and "fence: true" stops those clients from failing over elsewhere, so they would go to drained endpoints; add another region to that branch%s`, id, g.kind, g.fence, remedy)
	}
	return message.Sprintf("service %s would have no undrained %s endpoint left, so all its clients would go to drained endpoints; add another region to it%s", id, g.kind, remedy)
}

// affectedServices iterates in order over the services that may have lost undrained endpoints. One change usually
// affects few of thousands.
func (ck checker) affectedServices() serviceSeq {
	was, is := ck.before.State, ck.after.State
	if was.Regions.Sum() != is.Regions.Sum() || was.Templates.Sum() != is.Templates.Sum() ||
		was.Zones.Sum() != is.Zones.Sum() || was.Resolutions.Sum() != is.Resolutions.Sum() { // endpoints' hostnames are resolved from these
		return is.Services.Refs
	}

	ids := is.Services.Touched(was.Services)
	if was.Pools.Sum() != is.Pools.Sum() || was.Controls.Sum() != is.Controls.Sum() {
		ids = append(ids, indexOf(is).possiblyEmpty(is)...)
	}
	return ck.after.services(ids)
}
