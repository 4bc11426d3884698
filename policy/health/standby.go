package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// IsStandby reports whether an endpoint works, and is marked down only because its monitors select another server: it is
// a replica where the primary is required, or it waits behind the one that is up under an exclusive monitor.
func IsStandby(s *policy.State, pool *policy.Pool, e *policy.Endpoint) bool {
	names, need := pool.MonitorsOf(e).Names()
	passing, waiting := 0, 0
	for _, name := range names {
		isUp := func(other policy.Endpoint) bool {
			v := s.Verdicts.Ref(policy.CheckID(pool, &other, name))
			return v != nil && (v.Status == policy.Up || v.Provisional)
		}

		switch v, m := s.Verdicts.Ref(policy.CheckID(pool, e, name)), s.Monitors.Ref(name); {
		case v == nil || m == nil || v.Status != policy.Down:
			passing++
		case m.Spec.RequiresPrimary() && v.Standing != nil && v.Standing.Role == monitor.RoleReplica:
			waiting++
		case v.Waits == policy.WaitsForRival && slices.ContainsFunc(pool.Endpoints, isUp):
			waiting++
		}
	}

	return passing < need && passing+waiting >= need
}
