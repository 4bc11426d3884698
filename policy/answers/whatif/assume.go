package whatif

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// An Assumption returns member i of a pool as it would be. It must not modify the member's remarks, which are shared.
type Assumption func(p *steer.Pool, i int) steer.Member

// Apply returns a pool under the assumption. That is p itself if nothing changes, or if the assumption is nil.
func (assume Assumption) Apply(p *steer.Pool) *steer.Pool {
	assumed := p
	for i := 0; i < len(p.Members) && assume != nil; i++ {
		m := assume(p, i)
		if m == p.Members[i] {
			continue
		}

		if assumed == p {
			assumed = new(*p)
			assumed.Members = slices.Clone(p.Members)
		}
		assumed.Members[i] = m
	}

	if assumed != p {
		assumed.UpdatePanic()
	}
	return assumed
}

// Restored assumes that the members that match are up, are free of controls, and have all their clients.
func Restored(match Match) Assumption {
	return func(p *steer.Pool, i int) steer.Member {
		m := p.Members[i]
		if !match(p, i) {
			return m
		}

		m.Remarks = &steer.Remarks{Role: m.Role}
		m.Status, m.Measured = policy.Up, policy.Up
		m.Share, m.Ramp = 100, 100
		m.Pending, m.Provisional = false, false
		m.Fallback = steer.NoFallback
		return m
	}
}

// Statuses assumes that endpoints have some statuses, by ID, unless a control forces theirs.
func Statuses(statuses map[string]policy.Status) Assumption {
	return func(p *steer.Pool, i int) steer.Member {
		m := p.Members[i]
		if status, ok := statuses[m.ID]; ok && m.Forced == "" {
			m.Assume(status)
			m.Pending = false
		}
		return m
	}
}

var undrained, drained = &steer.Remarks{}, &steer.Remarks{Drained: "assumed"}

// ControlsOnly assumes that every member is up and can take any role, and that a control which may take it out drains it
// for good.
func ControlsOnly(p *steer.Pool, i int) steer.Member {
	m := &p.Members[i]
	up := steer.Member{
		ID: m.ID, Region: m.Region, Weight: m.Weight, Has: m.Has, Alias: m.Alias,
		Measured: policy.Up, Status: policy.Up, Share: 100, Ramp: 100, Remarks: undrained,
	}

	if m.Drained != "" || (m.Forced != "" && m.Status == policy.Down) {
		up.Remarks = drained
	}
	return up
}
