package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// resetNewAddresses keeps the new addresses of existing pools from inheriting the health of the old ones. If they
// replace a working address of a pool that is in use, it marks them as provisional.
func (tx *txn) resetNewAddresses(before *policy.State) {
	if tx.Feature < feature.NewAddresses || tx.Pools.Sum() == before.Pools.Sum() {
		return
	}

	var used map[string]bool // listed only if needed, because that visits every service
	for _, name := range tx.Pools.Touched(before.Pools) {
		was, is := before.Pools.Ref(name), tx.Pools.Ref(name)
		if was == nil || is == nil {
			continue
		}

		replaces := losesWorkingAddress(before, &was.Spec, &is.Spec)
		if replaces && used == nil {
			used = renames.PoolsInUse(before)
		}

		rate := tx.inheritedRate(before, &was.Spec)
		old := endpointsByName(&was.Spec)
		for i := range is.Spec.Endpoints {
			e := &is.Spec.Endpoints[i]
			tx.resetEndpoint(&is.Spec, old[e.Name], e, replaces && used[name], rate)
		}
	}
}

// resetEndpoint resets the verdicts on those checks of an endpoint of the pool is that probe another host than old did.
// Provisional ones start with the given failure rate. old and rate may be nil.
func (tx *txn) resetEndpoint(is *policy.Pool, old, e *policy.Endpoint, provisional bool, rate *policy.FailureVerdict) {
	primary, _ := tx.Primaries.Get(is.Name)
	if primary.Endpoint == e.Name || (old == nil && !provisional) { // writers keep their primary until another is promoted
		return
	}

	names, _ := is.MonitorsOf(e).Names()
	for _, name := range names {
		m := tx.Monitors.Ref(name)
		if m == nil || m.Spec.Signal != nil {
			continue
		}

		host := e.ProbeHost(&m.Spec)
		if old != nil && old.ProbeHost(&m.Spec) == host {
			continue
		}

		id := policy.CheckID(is, e, name)
		v, _ := tx.Verdicts.Get(id)
		if v.Status != policy.Down { // one that is down waits for its probes anyway, and may be held for an operator
			// An exclusive monitor allows one endpoint to be served, so only the one that had that place may keep it.
			allowed := !m.Spec.Exclusive || v.Status == policy.Up || v.Provisional || len(is.Endpoints) == 1
			v = policy.Verdict{Check: id, Since: tx.Clock, Ramp: 100, Provisional: provisional && allowed}
		}
		if v.Waits == policy.WaitsForPenalty {
			v.Waits = "" // it was the old address that passed its probes
		}

		v.NewHost, v.Failures = host, nil
		v.Reach, v.ReachFellAt = policy.Unreachable, 0
		v.Relapse = nil
		v.PassedIPv4, v.PassedIPv6 = false, false
		if v.Provisional {
			v.Failures = rate
		}
		tx.Verdicts.Set(id, v)
	}
}

// inheritedRate returns the failure verdict that the new addresses of a pool start with, so that the clients who have
// left an unreliable pool for this one stay. It returns nil unless the pool is measured, and has no unreliable server.
func (tx *txn) inheritedRate(before *policy.State, pool *policy.Pool) (rate *policy.FailureVerdict) {
	if tx.Feature < feature.ServerRates {
		return nil
	}

	for i := range pool.Endpoints {
		for _, id := range before.Health(pool, &pool.Endpoints[i], nil).Checks {
			switch v, _ := before.Verdicts.Get(id); {
			case v.Failures.Unreliable() || v.Failures.Impaired():
				return nil
			case v.Failures != nil:
				rate = &policy.FailureVerdict{State: policy.StateReliable, Since: tx.Clock, Rate: v.Failures.Rate, Ramp: 100}
			}
		}
	}
	return rate
}

// losesWorkingAddress reports whether an endpoint that worked in the pool was is gone from is, or is probed elsewhere.
func losesWorkingAddress(before *policy.State, was, is *policy.Pool) bool {
	kept := endpointsByName(is)
	for i := range was.Endpoints {
		old := &was.Endpoints[i]
		if e := kept[old.Name]; e != nil && e.ProbeHost(nil) == old.ProbeHost(nil) {
			continue
		}
		if h := before.Health(was, old, nil); h.Status == policy.Up || h.Provisional {
			return true
		}
	}
	return false
}

// endpointNamed returns the pool's endpoint with a name, or nil.
func endpointNamed(pool *policy.Pool, name string) *policy.Endpoint {
	i := slices.IndexFunc(pool.Endpoints, func(e policy.Endpoint) bool { return e.Name == name })
	if i < 0 {
		return nil
	}
	return &pool.Endpoints[i]
}

// endpointsByName indexes a pool's endpoints, for callers that look up many.
func endpointsByName(pool *policy.Pool) map[string]*policy.Endpoint {
	byName := make(map[string]*policy.Endpoint, len(pool.Endpoints))
	for i := range pool.Endpoints {
		byName[pool.Endpoints[i].Name] = &pool.Endpoints[i]
	}
	return byName
}

// probesAt reports whether an existing check probes a host.
func (tx *txn) probesAt(check, host string) bool {
	pool, rest, _ := strings.Cut(check, "/")
	endpoint, monitor, _ := strings.Cut(rest, "@")
	return endpointNamed(&tx.Pools.Ref(pool).Spec, endpoint).ProbeHost(&tx.Monitors.Ref(monitor).Spec) == host
}
