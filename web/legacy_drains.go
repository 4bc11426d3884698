package web

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Below feature.ForcedDrains, the cluster accepts a drain whose clients have no destination, and does not know force. The
// node that gets the request asks the same rule instead, which misses only a change that arrives in between.

// checkLegacyDestinations returns the error with which the cluster would refuse a change from that level on.
func (s *server) checkLegacyDestinations(state *policy.State, ch change.Change) error {
	asked := ch.Body
	if len(change.UnforcedDrains(asked)) == 0 {
		return nil
	}

	ch.Body, ch.Clock = withoutUnknownForce(state, asked), s.stateClock()
	next, _, err := s.dryRunOn(state, ch)
	if err != nil {
		return nil //nolint:nilerr // the cluster refuses it, and records that
	}
	return change.CheckDestinations(state, next, asked)
}

// withoutUnknownForce returns b without the force of its drains, if the cluster does not know that yet.
func withoutUnknownForce(state *policy.State, b change.Body) change.Body {
	if state.Feature >= feature.ForcedDrains {
		return b
	}

	switch b := b.(type) {
	case change.PutControl:
		b.Force = false
		return b
	case change.Batch:
		b.Parts = slices.Clone(b.Parts)
		for i := range b.Parts {
			b.Parts[i].Body = withoutUnknownForce(state, b.Parts[i].Body)
		}
		return b
	}
	return b
}
