package snapshot

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// Chases returns the chases on both sides of a service. It evaluates nothing.
func (svc *Service) Chases() (list []steer.Chase) {
	for side := range svc.sides {
		list = append(list, side.tree.Chases()...)
	}
	return list
}

// Chases returns the chases of all services, for health.Rule.Chases. Services with the same endpoints have one.
func (s *Snapshot) Chases() (list []health.Chase) {
	found := map[string]health.Chase{}
	seen := map[*atomic.Value]bool{}
	for _, svc := range s.Services.All() {
		chases := svc.Chases()
		if chases == nil || seen[svc.Common] {
			continue
		}

		seen[svc.Common] = true
		ttl := units.Duration(svc.Spec().TTLRange(s.State.Feature).Max) * units.Duration(time.Second)
		for _, members := range chases {
			var ids []string
			for _, m := range members {
				ids = append(ids, m.ID)
			}

			slices.Sort(ids)
			key := strings.Join(ids, " ")
			found[key] = health.Chase{Endpoints: ids, TTL: max(ttl, found[key].TTL)}
		}
	}

	for _, key := range slices.Sorted(maps.Keys(found)) {
		list = append(list, found[key])
	}
	return list
}
