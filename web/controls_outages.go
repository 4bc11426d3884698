package web

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxOutages is how many services a control's outages name.
const maxOutages = 10

// ownDown returns the checks that this node alone holds to be down, as it does without a leader.
func (s *server) ownDown() map[string]bool {
	if snap, err := s.cfg.Node.Snapshot(); err == nil {
		return snap.OwnDown()
	}
	return nil
}

// addOutages adds to a control the services that it leaves with no working endpoint now.
func (s *server) addOutages(a *api.Control, state *policy.State) {
	a.Outages, a.GaveWay = outagesOf(safety.Outages(state.WithControls(s.cfg.Local.Controls()), s.ownDown()), a.Id)
}

// outageWarnings names the services that a control leaves with no working endpoint once it has taken full effect.
func (s *server) outageWarnings(state *policy.State, id string) (warnings []string, gaveWay bool) {
	return outagesOf(safety.OutagesAfter(state.WithControls(s.cfg.Local.Controls()), s.ownDown(), id), id)
}

func outagesOf(all []safety.Outage, id string) (texts []string, gaveWay bool) {
	more := 0
	for i := range all {
		o := &all[i]
		holds := slices.ContainsFunc(o.Holding, func(c *policy.Control) bool { return c.ID == id && c.GiveWay })
		if !slices.Contains(o.Controls, id) || o.GaveWay && !holds {
			continue
		}
		if gaveWay = gaveWay || o.GaveWay; len(texts) < maxOutages {
			texts = append(texts, o.String())
		} else {
			more++
		}
	}
	if more > 0 {
		texts = append(texts, fmt.Sprintf("affected services that are not listed here: %d", more))
	}
	return texts, gaveWay
}
