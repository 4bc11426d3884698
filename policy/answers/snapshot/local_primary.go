package snapshot

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Primary returns a pool's primary as this node has it. That differs from the state's record while the node follows a
// promotion, or observes the roles, by itself.
func (s *Snapshot) Primary(pool string) policy.Primary {
	primary, _ := s.State.Primaries.Get(pool)
	w := s.local.Writers[pool]
	if w.Primary != "" && w.Primary != primary.Endpoint {
		primary = policy.Primary{Endpoint: w.Primary, Since: w.Since, Before: primary.Endpoint}
	}

	if w.Observed {
		primary.Lost = w.Lost
		primary.Rivals = strings.Fields(w.Rivals)
		primary.Alarmed = w.Rivals != ""
		primary.Assumed = w.Assumed
	}
	return primary
}
