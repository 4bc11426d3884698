package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A Leftover is a drained endpoint that a service still answers with.
type Leftover struct {
	Service  string
	Kind     policy.AnswerKind
	Endpoint string
}

// Leftovers returns one endpoint that is still served although a control drains it, for each group of identically steered
// services that has any. It leaves out primaries, which wait for their successors, and services with an unplanned outage.
func (a *Assessment) Leftovers(c *policy.Control) (list []Leftover) {
	isDrained := func(m *steer.Member) bool { return m.Drained == c.ID && !m.GivesWay && !m.Primary }
	for _, svc := range a.snap.ServicesOf(Endpoints(a.state, c)) {
		found, ok := findServed(svc, isDrained)
		if !ok {
			continue
		}

		if o := a.steeringOutage(svc); o == nil || o.Planned {
			list = append(list, found)
		}
	}
	return list
}

// findServed returns the first member of a service that matches and is in one of its answers.
func findServed(svc *snapshot.Service, match func(*steer.Member) bool) (found Leftover, ok bool) {
	served := servedBy(svc)
	for _, p := range svc.Pools() {
		for i := range p.Members {
			m := &p.Members[i]
			if !match(m) || !served(m.ID) {
				continue
			}

			hasMember := func(set int32) bool { return slices.Contains(svc.Sets[set].Endpoints, m.ID) }
			for _, offer := range svc.Offers() {
				if slices.ContainsFunc(offer.Sets, hasMember) {
					return Leftover{Service: svc.ID, Kind: offer.Kind, Endpoint: m.ID}, true
				}
			}
		}
	}
	return Leftover{}, false
}
