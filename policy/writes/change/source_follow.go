package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// followSources expects the logs and loads of drained endpoints under their new names. They are silent until they report
// there, so a rename cannot make a drain safe by dropping the evidence against it.
func (tx *txn) followSources(before *policy.State) {
	if tx.Feature < feature.Renames || tx.transition == nil || before.Sources.Len()+before.Loads.Len() == 0 {
		return
	}

	moves := movedEndpoints(tx.transition)
	if len(moves) == 0 {
		return
	}

	successors := map[string][]string{}
	for id, c := range tx.Controls.Refs {
		if old := before.Controls.Ref(id); old != nil && c.Removes() && policy.TargetKind(c.Target) != policy.TargetService {
			addSuccessors(successors, moves, measuredTargets(before, old), measuredTargets(tx.State, c))
		}
	}

	for source := range before.KnownSources {
		for _, target := range successors[source.Target] {
			source.Target = target
			if _, known := tx.KnownSource(source.ID()); !known && tx.Sources.Len() < feed.MaxSources {
				tx.Sources.Set(source.ID(), source)
			}
		}
	}
}

// An endpointMove is an endpoint before and after a change that gives it another ID or region.
type endpointMove struct{ from, to renames.Placed }

// movedEndpoints returns the moves in a transition.
func movedEndpoints(t *renames.Transition) (moves []endpointMove) {
	for _, a := range t.Arrivals {
		if a.Was != nil && a.Was.Endpoint.RegionOr(a.Was.Pool) != a.Endpoint.RegionOr(a.Pool) {
			moves = append(moves, endpointMove{*a.Was, a.Placed})
		}
		for _, old := range a.Replaces {
			moves = append(moves, endpointMove{old, a.Placed})
		}
	}
	return moves
}

// measuredTargets returns, for each endpoint of a control, the targets whose reports count in the verdict on it.
func measuredTargets(s *policy.State, c *policy.Control) map[string][]string {
	targets := map[string][]string{}
	for _, e := range s.TailQuery(s.EndpointsOf(c.Selection()), 0, 0).Endpoints {
		targets[e.ID] = e.Loads
	}
	return targets
}

// addSuccessors adds a successor for each measured target of the endpoints that move within a control: the new one of its
// kind, or else the endpoint itself. had and has are results of measuredTargets.
func addSuccessors(successors map[string][]string, moves []endpointMove, had, has map[string][]string) {
	for _, m := range moves {
		current := has[m.to.ID()]
		if current == nil {
			continue
		}

		for _, target := range had[m.from.ID()] {
			kind, _, _ := strings.Cut(target, "/")
			next := m.to.ID()
			if i := slices.IndexFunc(current, func(t string) bool { return strings.HasPrefix(t, kind+"/") }); i >= 0 {
				next = current[i]
			}
			successors[target] = append(successors[target], next)
		}
	}
}
