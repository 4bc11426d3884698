package incidents

import (
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// If an endpoint has several addresses, each counts as a server. The target of an address has the form
// "endpoint/web/a#192.0.2.1".

// withoutAddress returns the endpoint of an address's target. It returns any other target unchanged.
func withoutAddress(target string) string {
	endpoint, _ := policy.SplitCheckID(target)
	return endpoint
}

// surveyAddresses adds sightings for the dead addresses of member i of a pool, and notes the recoveries of its
// addresses. If the whole endpoint has failed, its own sighting stands for the addresses that failed with it.
func (t *tracker) surveyAddresses(
	v *survey, o *observation, p *steer.Pool, i int, removals map[string][]*window.Removal,
) {
	m := &p.Members[i]
	pool := &o.snap.State.Pools.Ref(p.Name).Spec
	for _, a := range o.snap.AddressStatuses(pool, &pool.Endpoints[i]) {
		target := policy.AddressCheckID(m.ID, a.Address)
		s := &sighting{
			Code: assess.Down, Why: a.Cause, Region: m.Region, Since: units.Nanos(a.Since),
			unplanned: m.Drained == "",
		}

		known := t.failures[target] != nil

		switch left := removals[target]; {
		case a.Status != policy.Down && known:
			v.recovered[target] = s.Since
			continue
		case a.Status == policy.Up && left != nil: // the address failed and recovered between two observations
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
			s.Since = 0 // the state has no verdict of down, so its time is that of the last recovery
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

// servicesGiving returns the services that answer with an address of an endpoint, or nil if none does. It wraps the
// list in another, as sighting.serving needs it.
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
