package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// A Leftover is a drained endpoint that a service still answers with.
type Leftover struct {
	Service  string
	Kind     policy.AnswerKind
	Endpoint string
}

// Leftovers returns one of some endpoints that is still served although it is drained, for each group of identically
// steered services that has any. It leaves out drains that give way, and primaries, which wait for their successors.
func Leftovers(snap *snapshot.Snapshot, endpoints []string) (list []Leftover) {
	covered := map[string]bool{}
	for _, id := range endpoints {
		covered[id] = true
	}

	isDrained := func(m *steer.Member) bool { return covered[m.ID] && m.Drained != "" && !m.GivesWay && !m.Primary }
	for _, svc := range snap.ServicesOf(endpoints) {
		if found, ok := findServed(svc, isDrained); ok {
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
