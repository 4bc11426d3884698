package web

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// maxOutages limits the services listed in a control's outages.
const maxOutages = 10

// locallyDownChecks returns the checks that this node considers down by its own verdicts, in island mode.
func (s *server) locallyDownChecks() map[string]bool {
	if snap, err := s.cfg.Node.Snapshot(); err == nil {
		return snap.LocallyDown()
	}
	return nil
}

// addOutages adds to a the services that the control currently leaves with no working endpoint.
func (s *server) addOutages(a *api.Control, state *policy.State) {
	a.Outages, a.GaveWay = describeOutages(safety.Outages(state.WithControls(s.cfg.Local.Controls()), s.locallyDownChecks()), a.Id, (*safety.Outage).String)
}

// outageWarnings describes the services that a control leaves with no working endpoint once it has taken full effect.
func (s *server) outageWarnings(state *policy.State, id string) (warnings []string, gaveWay bool) {
	return describeOutages(safety.OutagesAfter(state.WithControls(s.cfg.Local.Controls()), s.locallyDownChecks(), id), id, (*safety.Outage).String)
}

// predictOutages is like outageWarnings for the dry run of a control, which nobody can lift.
func (s *server) predictOutages(state *policy.State, id string) []string {
	outages := safety.OutagesAfter(state.WithControls(s.cfg.Local.Controls()), s.locallyDownChecks(), id)
	warnings, _ := describeOutages(outages, id, func(o *safety.Outage) string {
		if o.GaveWay || len(o.Holding) == 0 {
			return o.String()
		}
		if other := slices.IndexFunc(o.Holding, func(c *policy.Control) bool { return c.ID != id }); other >= 0 {
			return o.Summary() + "; " + safety.Remedy(o.Holding[other])
		}
		return fmt.Sprintf("%s; %s has healthy endpoints, which this %s would take out", o.Summary(), o.Holding[0].Target, o.Holding[0].Action)
	})
	return warnings
}

// unreliableWarnings warns of the unreliable pools to which the control id may move clients.
func (s *server) unreliableWarnings(state *policy.State, id string) []string {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil || !state.Controls.Has(id) {
		return nil
	}
	return status.UnreliableWarnings(snap, state.Controls.Ref(id))
}

// describeOutages describes the outages that involve the control id, and reports whether the control gave way to avoid
// one.
func describeOutages(all []safety.Outage, id string, describe func(*safety.Outage) string) (texts []string, gaveWay bool) {
	more := 0
	for i := range all {
		o := &all[i]
		holds := slices.ContainsFunc(o.Holding, func(c *policy.Control) bool { return c.ID == id && c.GiveWay })
		if !slices.Contains(o.Controls, id) || (o.GaveWay && !holds) {
			continue
		}

		gaveWay = gaveWay || o.GaveWay
		if len(texts) < maxOutages {
			texts = append(texts, describe(o))
		} else {
			more++
		}
	}

	if more > 0 {
		texts = append(texts, fmt.Sprintf("affected services that are not listed here: %d", more))
	}
	return texts, gaveWay
}
