package capacity

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// insidePools returns the pools of the services' inside trees, each with whether the model's change takes clients from
// one of its endpoints. The model does not follow inside clients.
func (m *Model) insidePools() map[poolKey]bool {
	pools := map[poolKey]bool{}
	for id, o := range m.after.state.Services.Refs {
		if o.Spec.Inside == nil {
			continue
		}

		for name := range m.after.state.PoolsOf(o.Spec.InsideService()) {
			was, is := m.before.poolsOf(id)(name), m.after.poolsOf(id)(name)
			pools[poolKey{id, name}] = was != nil && slices.ContainsFunc(is.Members, func(now steer.Member) bool {
				i := slices.IndexFunc(was.Members, func(old steer.Member) bool { return old.ID == now.ID })
				return i >= 0 && servedShare(&now) < servedShare(&was.Members[i])
			})
		}
	}

	return pools
}

// servedShare returns the percentage of its usual clients that a member gets.
func servedShare(m *steer.Member) int {
	if m.Drained != "" || m.Status == policy.Down {
		return 0
	}
	return m.Share
}

// noteInside makes f unknown at best if clients leave one of the pools, which are the result of insidePools, or stay
// on a lost endpoint of one.
func (m *Model) noteInside(f *Forecast, pools map[poolKey]bool, lost map[string]policy.Status) *Forecast {
	if len(pools) == 0 {
		return f
	}

	left, unnoticed := map[string]bool{}, whatif.RemoveUnnoticed(m.after.state, maps.Clone(lost))
	var staying []string
	for key, changes := range pools {
		for _, member := range m.after.poolsOf(key.service)(key.pool).Members {
			_, gone := lost[member.ID]
			if _, stays := unnoticed[member.ID]; stays && servedShare(&member) > 0 {
				staying = append(staying, member.ID)
			} else if gone {
				changes = true
			}
		}

		if changes {
			left["pool/"+key.pool] = true
		}
	}

	if len(left)+len(staying) == 0 {
		return f
	}

	f.Unmonitored = slices.Compact(slices.Sorted(slices.Values(append(f.Unmonitored, staying...))))
	f.Inside = slices.Sorted(maps.Keys(left))
	if severity(f.Result) < severity(Unknown) {
		f.Result, f.Headroom = Unknown, nil
	}
	return f
}
