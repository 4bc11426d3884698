package assess

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
)

// Endpoint returns the condition of member i of a pool, whatever the controls on it: Working, Standby, Unmonitored,
// Unknown, Unreliable or Down.
func (a *Assessment) Endpoint(p *steer.Pool, i int) Code {
	switch m := &p.Members[i]; {
	case m.Measured == policy.Down && a.isStandby(p, i):
		return Standby
	case m.Measured == policy.Down && a.downByChance(p, i):
		return Unreliable
	case m.Measured == policy.Down, m.Status == policy.Down && m.Forced == "":
		return Down
	case failsPartly(*m):
		return Unreliable
	case m.Measured == policy.Up && a.snap.Frozen()[m.ID]:
		return Unknown
	case m.Measured == policy.Up:
		return Working
	case m.Pending, m.Forced != "" && a.monitored(p, i):
		return Unknown
	}
	return Unmonitored
}

// frozen reports whether a member stays up only because too few vantages can probe it, and not by force.
func (a *Assessment) frozen(m *steer.Member) bool {
	return m.Measured == policy.Up && a.snap.Frozen()[m.ID] && m.Forced == ""
}

// spec returns the configuration of a pool and of its member i.
func (a *Assessment) spec(p *steer.Pool, i int) (*policy.Pool, *policy.Endpoint) {
	pool := &a.state.Pools.Ref(p.Name).Spec
	return pool, &pool.Endpoints[i]
}

func (a *Assessment) monitored(p *steer.Pool, i int) bool {
	pool, e := a.spec(p, i)
	names, _ := pool.MonitorsOf(e).Names()
	return len(names) > 0
}

func (a *Assessment) isStandby(p *steer.Pool, i int) bool {
	if !a.selectsOne {
		return false
	}
	pool, e := a.spec(p, i)
	return health.IsStandby(a.state, pool, e)
}

// selection reports whether a monitor of a pool is exclusive, and whether one requires the primary.
func (a *Assessment) selection(p *steer.Pool) (exclusive, primary bool) {
	for i := 0; a.selectsOne && i < len(p.Members) && !exclusive && !primary; i++ {
		pool, e := a.spec(p, i)
		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			if o := a.state.Monitors.Ref(name); o != nil {
				exclusive = exclusive || o.Spec.Exclusive
				primary = primary || o.Spec.RequiresPrimary()
			}
		}
	}
	return exclusive, primary
}

func failsPartly(m steer.Member) bool { return grade.FailsPartly(&m) }

func (a *Assessment) findIncidents() map[string]bool {
	pools := map[string]bool{}
	for _, pool := range a.state.PoolsInIncident() {
		pools[pool.Name] = true
	}
	return pools
}

// incident returns the gravest incident of a member. Its FailureVerdict is nil if there is none.
func (a *Assessment) incident(p *steer.Pool, i int) policy.Incident {
	if !a.incidents()[p.Name] {
		return policy.Incident{}
	}
	return a.state.IncidentOf(a.spec(p, i))
}

// downByChance reports whether a member is down only by its unreliable checks, while its pool still passes some
// probes.
func (a *Assessment) downByChance(p *steer.Pool, i int) bool {
	incident := a.incident(p, i)
	return incident.Unreliable() && (incident.Flaky || !incident.Avoided) &&
		slices.ContainsFunc(p.Members, failsPartly) && !a.reliablyDown(p, i)
}

// reliablyDown reports whether a check that is not unreliable finds a member down.
func (a *Assessment) reliablyDown(p *steer.Pool, i int) bool {
	pool, e := a.spec(p, i)
	return slices.ContainsFunc(a.state.Health(pool, e, nil).Down, func(check string) bool {
		return !a.state.Verdicts.Ref(check).Failures.Unreliable()
	})
}
