package whatif

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/steer"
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

// RemoveUnnoticed removes from statuses, which is by endpoint ID, the failures that no monitor would find. It returns
// them.
func RemoveUnnoticed(s *policy.State, statuses map[string]policy.Status) map[string]policy.Status {
	unnoticed, seen := map[string]policy.Status{}, map[string]bool{}
	for id, status := range statuses {
		name := policy.PoolOf(id)
		if status != policy.Down || seen[name] {
			continue
		}

		seen[name] = true
		o, _ := s.Pools.Get(name)
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; o.Spec.MonitorsOf(e) == nil && statuses[policy.EndpointID(name, e.Name)] == policy.Down {
				unnoticed[policy.EndpointID(name, e.Name)] = policy.Down
			}
		}
	}

	for id := range unnoticed {
		delete(statuses, id)
	}
	return unnoticed
}

// AddSuccessors adds to statuses, which is by endpoint ID, the standbys that would come up under an exclusive monitor: those
// that alone wait for the place of an endpoint that is assumed to be down. It leaves out those in the failure domains
// that count as down.
func AddSuccessors(s *policy.State, statuses map[string]policy.Status, downDomains map[string]string) {
	successors := map[string]policy.Status{}
	for check, v := range s.Verdicts.Refs {
		survives := func(rival string) bool { return statuses[rival] != policy.Down }
		if v.Waits != policy.WaitsForRival || len(v.Rivals) == 0 || slices.ContainsFunc(v.Rivals, survives) {
			continue
		}

		name, _, _ := strings.Cut(check, "@")
		pool, endpoint, _ := strings.Cut(name, "/")
		if id := policy.EndpointID(pool, endpoint); statuses[id] != policy.Down && canSucceed(s, pool, endpoint, downDomains) {
			successors[id] = policy.Up
		}
	}
	maps.Copy(statuses, successors)
}

// canSucceed reports whether an endpoint exists, and is down only because another has its place.
func canSucceed(s *policy.State, pool, endpoint string, downDomains map[string]string) bool {
	o, _ := s.Pools.Get(pool)
	i := o.Spec.EndpointIndex(endpoint)
	if i < 0 {
		return false
	}

	e := &o.Spec.Endpoints[i]
	isDown := func(domain string) bool { return downDomains[domain] != "" }
	return health.IsStandby(s, &o.Spec, e) && !slices.ContainsFunc(s.Domains(&o.Spec, e), isDown)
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
