package snapshot

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Count counts the endpoints by effective status, and lists the services that have unavailable endpoints, worst first.
func (s *Snapshot) Count() (e policy.EndpointCount, list policy.ServiceCount) {
	for _, p := range s.pools.All() {
		for i := range p.Members {
			switch m := &p.Members[i]; {
			case m.Drained != "":
				e.Drained++
			case m.Status == policy.Up && (m.Ramp < 100 || m.Share < 100 || m.Measured != policy.Up), servedByPanic(p, m):
				e.Degraded++
			case m.Status == policy.Up:
				e.Up++
			case m.Status == policy.Down:
				e.Down++
			default:
				e.Unknown++
			}
		}
	}
	list.Items = []policy.ServiceShort{}
	for _, svc := range s.Services.All() {
		list.All++
		if up, all := s.Healthy(svc.ID); up < all {
			list.Items = append(list.Items, policy.ServiceShort{Service: svc.ID, Up: up, Endpoints: all})
		}
	}
	list.Short = len(list.Items)
	slices.SortFunc(list.Items, func(a, b policy.ServiceShort) int {
		return cmp.Or(cmp.Compare(a.Up*b.Endpoints, b.Up*a.Endpoints), strings.Compare(a.Service, b.Service))
	})
	list.Items = list.Items[:min(len(list.Items), policy.MaxShort)]
	return e, list
}

// servedByPanic reports whether a member is down but served because its pool is in panic mode.
func servedByPanic(p *steer.Pool, m *steer.Member) bool {
	for k := range policy.AnswerKinds {
		if m.Has[k] && p.Spares(m, k) {
			return true
		}
	}
	return false
}
