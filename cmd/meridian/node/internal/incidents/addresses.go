package incidents

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/window"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Each address of an endpoint that has several is a server of its own. Its target is like "endpoint/web/a#192.0.2.1".

// withoutAddress returns the endpoint of such a target, and any other target unchanged.
func withoutAddress(target string) string {
	endpoint, _ := policy.SplitCheckID(target)
	return endpoint
}

// surveyAddresses adds the dead addresses of member i of a pool. If that has failed, it stands for those that failed with it.
func (t *tracker) surveyAddresses(
	v *survey, o *observation, p *steer.Pool, i int, removals map[string][]*window.Removal,
) {
	m := &p.Members[i]
	pool := &o.snap.State.Pools.Ref(p.Name).Spec
	for _, a := range o.snap.AddressStatuses(pool, &pool.Endpoints[i]) {
		target := policy.AddressCheckID(m.ID, a.Address)
		s := &sighting{
			cause:     cause{Code: assess.Down, Why: a.Cause, Region: m.Region, Since: nanos(a.Since)},
			unplanned: m.Drained == "",
		}

		known := t.failures[target] != nil

		switch left := removals[target]; {
		case a.Status != policy.Down && known:
			v.recovered[target] = s.Since
			continue
		case a.Status == policy.Up && left != nil: // it came and went between two observations
			s.recoveredAt = s.Since
			s.Since = left[0].Decided
		case a.Status != policy.Down, v.failed[m.ID] != nil && !known:
			continue
		case v.failed[m.ID] == nil:
			s.serving = servicesGiving(o.snap, m.ID, a.Address.String())
			s.services = slices.Clone(s.serving)
			s.needed = s.serving != nil
		}

		if s.recoveredAt == 0 && s.Since != 0 && !isVoted(o.snap.State, pool, i, a) {
			s.Since = 0 // that is when it last came up
		}
		s.addRemovals(o, removals[target])
		v.failed[target] = s
	}
}

// isVoted reports whether the cluster, and not only this node, finds an address of endpoint i of a pool down.
func isVoted(s *policy.State, pool *policy.Pool, i int, a policy.AddressStatus) bool {
	return slices.ContainsFunc(s.AddressHealth(pool, &pool.Endpoints[i], nil), func(h policy.AddressHealth) bool {
		return h.Address == a.Address && h.Status == policy.Down
	})
}

// servicesGiving returns one list with the services that answer with an endpoint's address, or nil if none does.
func servicesGiving(snap *snapshot.Snapshot, endpoint, address string) [][]string {
	var names []string
	gives := map[*atomic.Value]bool{} // identically steered services share the result
	for _, svc := range snap.ServicesOf([]string{endpoint}) {
		if _, known := gives[svc.Common]; !known {
			gives[svc.Common] = svc.AnswersWith(address)
		}
		if gives[svc.Common] {
			names = append(names, svc.ID)
		}
	}

	if names == nil {
		return nil
	}
	return [][]string{names}
}
