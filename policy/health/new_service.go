package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// awaitedChecks returns the edges that make the unjudged checks of a new service provisional, when the given edges bring
// its first endpoint up. Until then its clients get its first choice, and a standby must not take them just because its
// probe came first. It leaves out the pools of services that are running, whose clients have a server that works.
func (b *ballotBox) awaitedChecks(s *policy.State, edges []policy.VerdictChange, now int64) (added []policy.VerdictChange) {
	judged, rising := map[string]bool{}, map[string]bool{}
	for i := range edges {
		if e := &edges[i]; e.Was == policy.Unknown && !policy.IsAddressCheck(e.Check) {
			judged[e.Check] = true
			if e.Status == policy.Up {
				rising[poolOf(e.Check)] = true
			}
		}
	}

	pools := poolsOfServices(s, rising, func(svc *policy.Service) bool { return hasStandby(s, svc) && !isRunning(s, svc) })
	if len(pools) == 0 {
		return nil
	}

	running := poolsOfServices(s, pools, func(svc *policy.Service) bool { return isRunning(s, svc) })
	for at := range b.checks {
		c := &b.checks[at]
		if pool := poolOf(c.ID); !pools[pool] || running[pool] || judged[c.ID] || !mayBeProvisional(c) {
			continue
		}

		prev, _ := s.Verdicts.Get(c.ID)
		v := policy.Verdict{Check: c.ID, Since: now, Ramp: 100, NewHost: c.Host, Provisional: true}
		if prev.Status == policy.Unknown && prev.NewHost == "" && !b.endsProvisional(at, v, now) {
			added = append(added, policy.VerdictChange{Verdict: v})
		}
	}
	return added
}

// mayBeProvisional reports whether a check is that of an endpoint, and tells only whether that works.
func mayBeProvisional(c *policy.Check) bool {
	return !c.Address.IsValid() && c.Monitor.Signal == nil && !c.Monitor.Exclusive && !c.Monitor.ObservesRoles()
}

// poolsOfServices returns all pools of the services that use one of the given pools, and match.
func poolsOfServices(s *policy.State, using map[string]bool, match func(*policy.Service) bool) map[string]bool {
	if len(using) == 0 {
		return nil
	}

	pools := map[string]bool{}
	var own []string
	for _, o := range s.Services.Refs {
		own = slices.AppendSeq(own[:0], s.PoolsOf(&o.Spec))
		if slices.ContainsFunc(own, func(name string) bool { return using[name] }) && match(&o.Spec) {
			for _, name := range own {
				pools[name] = true
			}
		}
	}
	return pools
}

// hasStandby reports whether a service has several pools, or a reserve.
func hasStandby(s *policy.State, svc *policy.Service) bool {
	isReserve := func(e *policy.Endpoint) bool { return e.WeightOr1() == 0 }
	return len(slices.Collect(s.PoolsOf(svc))) > 1 || s.AnyEndpoint(svc, isReserve)
}

// isRunning reports whether an endpoint of a service is up, apart from those of its last resort.
func isRunning(s *policy.State, svc *policy.Service) bool {
	for side := range svc.Sides {
		for name := range s.PoolsOf(&policy.Service{Steer: side.Steer}) {
			pool := &s.Pools.Ref(name).Spec
			if slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool { return s.HealthOfChecks(pool, &e, nil).Status == policy.Up }) {
				return true
			}
		}
	}
	return false
}
