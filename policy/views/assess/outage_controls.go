package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// addControls adds to the outage of an offer its start, the controls that have a part in it, and whether they alone cause it.
// choices are the offer's usual branches.
func (a *Assessment) addControls(o *Outage, service string, offer *snapshot.Offer, choices []*steer.Node, got answered) {
	usual := membersWith(choices, func(m *steer.Member) bool { return m.Has[offer.Kind] })

	// Clients are meant to get the last resort if it alone has their kind of answer, or they match no branch of a fence.
	configured := len(usual) == 0 && !slices.ContainsFunc(choices, func(n *steer.Node) bool { return len(n.Pool.Members) == 0 })
	if configured || o.Code == InPanic { // what happens to one kind then depends on the others
		usual = membersWith(choices, func(*steer.Member) bool { return true })
	}

	controls := a.state.ActiveControls(service)
	var failure, maintenance, switchedOff bool
	for _, m := range usual {
		limited := offer.Moving && m.Shared != "" // for these clients, it is drained
		if limited || a.inMaintenance(m.pool, m.index) {
			maintenance = true
		} else if !works(m.Member) && a.Endpoint(m.pool, m.index) != Standby {
			failure = failure || !configured
		}

		o.Since = max(o.Since, m.Fell)
		switchedOff = o.addRemoving(controls.Removing(a.spec(m.pool, m.index)), m.Member) || switchedOff
		if limited && works(m.Member) {
			o.addRemoving([]*policy.Control{a.state.Controls.Ref(m.Shared)}, m.Member)
		}
	}

	if o.Down() {
		// A last resort that passes its probes would be served even if its failure domain counts as down.
		usable := func(m *steer.Member) bool { return m.Has[offer.Kind] && (works(m) || m.Measured != policy.Down) }
		for _, m := range membersWith(a.snap.LastResorts(offer), usable) {
			o.addRemoving(controls.Removing(a.spec(m.pool, m.index)), m.Member)
		}
	}

	// A last resort that has failed still comes before drained endpoints.
	forced := slices.ContainsFunc(o.Detail.Holding, func(c *policy.Control) bool { return c.Action == policy.ForceDown })
	failure = failure || (o.Code == NothingWorks && !forced && !got.returning)

	// Once no drained endpoint works, only a last resort or IPv4 keeps maintenance from being an outage.
	served := o.Code == OnLastResort || (o.Code == NoAnswer && offer.Kind == policy.IPv6)
	inResort := configured && (o.Code == OnLastResort || o.Code == OnDrained)
	intended := len(o.Detail.Holding) > 0 || (maintenance && served) || inResort
	o.Planned = switchedOff || (intended && !failure)
	o.Detail.GaveWay = o.Detail.GaveWay && slices.ContainsFunc(o.Detail.Holding, (*policy.Control).GivesWay)
}

// membersWith returns the members of some pool branches that match.
func membersWith(leaves []*steer.Node, match func(*steer.Member) bool) (list []member) {
	for _, n := range leaves {
		for i := range n.Pool.Members {
			if m := &n.Pool.Members[i]; match(m) {
				list = append(list, member{Member: m, pool: n.Pool, index: i})
			}
		}
	}
	return list
}

// works reports whether a member would serve if no control took it out.
func works(m *steer.Member) bool {
	marked := m.Measured == policy.Down || (m.Status == policy.Down && m.Forced == "")
	return !marked || m.Fallback != steer.NoFallback
}

// addRemoving adds the controls that take a member out. It reports whether the member would serve, if the whole service were
// not forced down.
func (o *Outage) addRemoving(controls []*policy.Control, m *steer.Member) (switchedOff bool) {
	for _, c := range controls {
		o.Since = max(o.Since, c.Since())
		if c.Action == policy.ForceDown && policy.TargetKind(c.Target) == policy.TargetService {
			switchedOff = switchedOff || (works(m) && m.Drained == "")
			continue
		}

		o.Detail.Controls = union(o.Detail.Controls, []string{c.ID})
		if works(m) {
			o.Detail.Holding = union(o.Detail.Holding, []*policy.Control{c})
		}
	}
	return switchedOff
}

// addControlsOf adds the controls of those other outages of its service that are critical and unplanned. A service reports
// only its worst, and a drain must not hide behind that.
func (o *Outage) addControlsOf(others []*Outage) {
	for _, other := range others {
		if other == o || other.Planned || other.Severity != policy.SeverityCritical {
			continue
		}

		o.Detail.Controls = union(o.Detail.Controls, other.Detail.Controls)
		o.Detail.Holding = union(o.Detail.Holding, other.Detail.Holding)
	}
}

// union appends to a short list the items of more that it lacks.
func union[T comparable](list, more []T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
