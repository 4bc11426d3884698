package web

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// maxOutages limits the services listed in a control's outages.
const maxOutages = 10

// troubledWith is like servedWith, but also returns nil if nothing has failed.
func (s *server) troubledWith(state *policy.State, id string, fullEffect bool) *snapshot.Snapshot {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil || (assess.Untroubled(snap) && len(s.loggedRequests().Failing) == 0) {
		return nil
	}
	return s.servedWith(state, id, fullEffect)
}

// servedWith returns what this node serves with the control id, or would serve once that has taken full effect. It
// returns nil if there is no such control, or the node serves nothing.
func (s *server) servedWith(state *policy.State, id string, fullEffect bool) *snapshot.Snapshot {
	c, ok := state.WithControls(s.cfg.Local.Controls()).Controls.Get(id)
	snap, err := s.cfg.Node.Snapshot()
	if !ok || err != nil {
		return nil
	}

	if fullEffect && c.Phase != policy.InForce {
		c.Phase, c.Ramp = policy.InForce, nil
	} else if snap.State.Controls.Has(id) {
		return snap
	}

	assumed, err := snap.WithControl(c)
	if err != nil {
		return snap
	}
	return assumed
}

// outagesWith returns the outages in which the control id has a part, now or once it has taken full effect.
func (s *server) outagesWith(state *policy.State, id string, fullEffect bool) []safety.Outage {
	if snap := s.troubledWith(state, id, fullEffect); snap != nil {
		return s.reporter.Outages(snap, id)
	}
	return nil
}

// addOutages adds to a the services that the control currently leaves with no working endpoint.
func (s *server) addOutages(a *api.Control, state *policy.State) {
	a.Outages, a.GaveWay = describeOutages(state, s.outagesWith(state, a.Id, false), a.Id, (*safety.Outage).String)
}

// couldEndOutage reports whether the control id keeps a working endpoint from a service that has no other.
func (s *server) couldEndOutage(state *policy.State, id string) bool {
	return slices.ContainsFunc(s.outagesWith(state, id, false), func(o safety.Outage) bool {
		return slices.ContainsFunc(o.Holding, func(c *policy.Control) bool { return c.ID == id })
	})
}

// outageWarnings describes the services that a control leaves with no working endpoint once it has taken full effect.
func (s *server) outageWarnings(state *policy.State, id string) (warnings []string, gaveWay bool) {
	return describeOutages(state, s.outagesWith(state, id, true), id, (*safety.Outage).String)
}

// waitingNote says that a scheduled or gradual drain will wait instead of causing some outages, if there are any.
func waitingNote(state *policy.State, id string, outages []string) []string {
	c := state.Controls.Ref(id)
	if len(outages) == 0 || c == nil || c.Action != policy.Drain || c.Phase == policy.InForce || state.Feature < feature.Destinations {
		return nil
	}
	return []string{"this drain will leave those clients on its working servers until they have others"}
}

// predictOutages is like outageWarnings for the dry run of a control, which nobody can lift.
func (s *server) predictOutages(state *policy.State, id string) []string {
	warnings, _ := describeOutages(state, s.outagesWith(state, id, true), id, func(o *safety.Outage) string {
		if o.GaveWay || len(o.Holding) == 0 {
			return o.String()
		}
		if other := slices.IndexFunc(o.Holding, func(c *policy.Control) bool { return c.ID != id }); other >= 0 {
			return o.Summary() + "; " + safety.Remedy(o.Holding[other])
		}
		return fmt.Sprintf("%s; this %s would take out the last that work", o.Summary(), o.Holding[0].Action)
	})
	return warnings
}

// pageWarnings warns of the pools that are down, and page, because of the control id once it has taken full effect.
func (s *server) pageWarnings(state *policy.State, id string) []string {
	snap := s.troubledWith(state, id, true)
	if snap == nil || !state.Controls.Has(id) {
		return nil
	}
	return status.PageWarnings(snap, state.Controls.Ref(id))
}

// leftoverWarnings warns of the services that go on answering with what the control id drains.
func (s *server) leftoverWarnings(state *policy.State, id string) []string {
	snap := s.servedWith(state, id, true)
	if snap == nil || !state.Controls.Has(id) {
		return nil
	}
	return status.LeftoverWarnings(snap, state.Controls.Ref(id))
}

// unreliableWarnings warns of the pools to which the control id may move clients, if they fail probes or requests.
func (s *server) unreliableWarnings(state *policy.State, id string) []string {
	logs := s.loggedRequests()
	if !state.Controls.Has(id) || len(state.PoolsInIncident())+len(logs.Failing) == 0 {
		return nil
	}

	snap := s.troubledWith(state, id, true)
	if snap == nil {
		return nil
	}

	c := state.Controls.Ref(id)
	return append(status.UnreliableWarnings(snap, c), status.RequestWarnings(snap, c, logs)...)
}

// describeOutages describes the outages that involve the control id, and reports whether the control gave way to avoid
// one.
func describeOutages(state *policy.State, all []safety.Outage, id string, describe func(*safety.Outage) string) (texts []string, gaveWay bool) {
	more := 0
	for i := range all {
		o := &all[i]
		holds := slices.ContainsFunc(o.Holding, func(c *policy.Control) bool { return c.ID == id && c.GivesWay() })
		if o.GaveWay && !holds {
			continue
		}

		gaveWay = gaveWay || o.GaveWay
		if len(texts) < maxOutages {
			texts = append(texts, wording.ServersOf(state).InText(describe(o)))
		} else {
			more++
		}
	}

	if more > 0 {
		texts = append(texts, fmt.Sprintf("affected services that are not listed here: %d", more))
	}
	return texts, gaveWay
}
