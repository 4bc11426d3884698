package change

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// ProbeNameWarnings warns of the pools that a change makes probe for another service's name. "{service}" in a monitor
// is the first service by name that uses the pool, so one service can take a pool away from another.
func ProbeNameWarnings(before, after *policy.State) (list []string) {
	monitors := poolsAtRisk(before, after)
	was, is := firstServices(before, monitors), firstServices(after, monitors)
	for _, pool := range slices.Sorted(maps.Keys(was)) {
		if is[pool] != "" && is[pool] != was[pool] && len(list) < maxProblems {
			list = append(list, fmt.Sprintf(`pool %[1]s will be probed as %[2]s instead of %[3]s, because "{service}" in monitor %[4]s is the pool's first service by name. `+
				`If its servers do not answer for %[2]s, every service loses the pool; to prevent that, put a literal name in the monitor`, pool, is[pool], was[pool], monitors[pool]))
		}
	}
	return list
}

// checkProbedNames rejects a change that makes "{service}" stand for one of the caller's services, unless the caller has
// the scopes of the pool and its secrets. Whoever serves that name decides the pool's health, and receives what its probes
// send.
func (tx *txn) checkProbedNames(before *policy.State) error {
	scopes := tx.change.Scopes
	if tx.Feature < feature.ProbedNames || len(scopes) == 0 {
		return nil
	}

	monitors, gained := poolsAtRisk(before, tx.State), poolsWithNewNaming(before, tx.State)
	maps.Copy(monitors, gained)

	var needed map[string][]string // listed only if needed, because that visits every pool
	was, is := firstServices(before, monitors), firstServices(tx.State, monitors)
	for _, pool := range slices.Sorted(maps.Keys(is)) {
		same := is[pool] == was[pool] || succeedsDeleted(before, tx.State, pool, was[pool], is[pool])
		if (same && gained[pool] == "") || !scopes.Allow(before, "service/"+is[pool]) {
			continue
		}

		if needed == nil {
			needed = secretScopesByObject(tx.State)
		}

		missing := append([]string{"pool/" + pool}, needed["pool/"+pool]...)
		for _, name := range poolMonitors(&tx.Pools.Ref(pool).Spec) { // an empty pool sends nothing yet
			missing = append(missing, needed["monitor/"+name]...)
		}

		slices.Sort(missing)
		missing = slices.DeleteFunc(slices.Compact(missing), func(scope string) bool { return scopes.Allow(before, scope) })
		if len(missing) > 0 {
			return apierr.Errorf(apierr.Forbidden, `this would make pool %s be probed as %s, because "{service}" in monitor %s is the pool's first service by name. `+
				`For that, %s also needs %s in its scopes; ask an admin to grant that, to make the change, or to put a literal name in the monitor`,
				pool, is[pool], monitors[pool], tx.change.Actor, strings.Join(missing, ", "))
		}
	}
	return nil
}

// succeedsDeleted reports whether the service is has become a pool's first only because the service was is deleted.
func succeedsDeleted(before, after *policy.State, pool, was, is string) bool {
	next := before.Services.Ref(is)
	return was != "" && !after.Services.Has(was) && next != nil && slices.Contains(slices.Collect(before.PoolsOf(&next.Spec)), pool)
}

// poolsAtRisk returns the existing pools that ask for "{service}" and whose services may have changed, each with such a
// monitor. A new pool has no probes to redirect, and would cost a scan of all services.
func poolsAtRisk(before, after *policy.State) map[string]string {
	monitors := map[string]string{}
	for _, name := range poolsOfChangedServices(before, after) {
		if o := after.Pools.Ref(name); o != nil && before.Pools.Has(name) {
			if naming := namingMonitors(after, &o.Spec); naming != nil {
				monitors[name] = naming[0]
			}
		}
	}
	return monitors
}

// poolsWithNewNaming returns the existing pools that begin to ask for "{service}", or to send another secret there, each
// with such a monitor.
func poolsWithNewNaming(before, after *policy.State) map[string]string {
	monitors := map[string]string{}
	for _, name := range after.Pools.Touched(before.Pools) {
		was, is := before.Pools.Ref(name), after.Pools.Ref(name)
		if was == nil || is == nil {
			continue
		}

		had, has := namingMonitors(before, &was.Spec), namingMonitors(after, &is.Spec)
		sent := secretsOf(before, had)
		isNew := func(secret string) bool { return !slices.Contains(sent, secret) }
		if has != nil && (had == nil || slices.ContainsFunc(secretsOf(after, has), isNew)) {
			monitors[name] = has[0]
		}
	}
	return monitors
}

// poolsOfChangedServices returns the pools that may have gained or lost a service between two states.
func poolsOfChangedServices(before, after *policy.State) []string {
	if before.Templates.Sum() != after.Templates.Sum() {
		return slices.Collect(maps.Keys(renames.PoolsInUse(after)))
	}

	pools := map[string]bool{}
	for _, id := range after.Services.Touched(before.Services) {
		for _, s := range []*policy.State{before, after} {
			if o := s.Services.Ref(id); o != nil {
				for pool := range s.PoolsOf(&o.Spec) {
					pools[pool] = true
				}
			}
		}
	}
	return slices.Collect(maps.Keys(pools))
}

// poolMonitors returns the monitors of a pool's endpoints, and the pool's own, which an endpoint may get at any time.
func poolMonitors(pool *policy.Pool) (list []string) {
	add := func(e *policy.Endpoint) {
		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			if !slices.Contains(list, name) {
				list = append(list, name)
			}
		}
	}

	for i := range pool.Endpoints {
		add(&pool.Endpoints[i])
	}
	add(new(policy.Endpoint))
	return list
}

// namingMonitors returns those of a pool's monitors whose probes ask for "{service}".
func namingMonitors(s *policy.State, pool *policy.Pool) (list []string) {
	for _, name := range poolMonitors(pool) {
		if o := s.Monitors.Ref(name); o != nil && o.Spec.NamesService() {
			list = append(list, name)
		}
	}
	return list
}

// secretsOf returns the secrets that some monitors refer to.
func secretsOf(s *policy.State, monitors []string) (list []string) {
	for _, name := range monitors {
		for _, ref := range s.Monitors.Ref(name).Spec.Secrets() {
			list = append(list, ref.Secret)
		}
	}
	return list
}

// firstServices returns the first service by name that uses each of the pools. Unused pools are left out.
func firstServices(s *policy.State, pools map[string]string) map[string]string {
	first := map[string]string{}
	for id, o := range s.Services.Refs {
		if len(first) == len(pools) {
			break
		}
		for pool := range s.PoolsOf(&o.Spec) {
			if pools[pool] != "" && first[pool] == "" {
				first[pool] = id
			}
		}
	}
	return first
}
