package health

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Trouble holds the checks that fail at some vantage. It selects those whose recovery must be seen at once.
type Trouble struct {
	state   *policy.State
	checks  []policy.Check
	down    []*policy.Check // the probed checks that some vantage finds down
	failing map[string]bool // by ID: also those that have only begun to fail
}

// FindTrouble returns the trouble in the reports. The arguments are as for [Step].
func FindTrouble(s *policy.State, checks []policy.Check, reports []VantageReport) *Trouble {
	t := &Trouble{state: s, checks: checks, failing: map[string]bool{}}
	for i := range checks {
		c, down := &checks[i], false
		for _, r := range reports {
			if r.Abstaining || r.Age > DefaultFreshFor || i >= len(r.Opinions) {
				continue
			}
			if o := &r.Opinions[i]; o.Status == policy.Down || o.Against > 0 {
				t.failing[c.ID] = true
				down = down || o.Status == policy.Down
			}
		}

		if down && c.Addresses == 0 {
			t.down = append(t.down, c)
		}
	}
	return t
}

// DownIn returns the keys of the checks that are down in any of the targets.
func (t *Trouble) DownIn(targets []string) (keys []uint64) {
	covered := map[string]bool{}
	for _, id := range targets {
		if target, err := policy.ParseTarget(id); err == nil && len(t.down) > 0 {
			for pool, e := range t.state.CoveredEndpoints(target) {
				covered[policy.EndpointID(pool.Name, e.Name)] = true
			}
		}
	}

	for _, c := range t.down {
		if covered[c.Endpoint] {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// NeededWithout returns the keys of the checks that are down, and that a pool or service needs if it loses the suspects,
// which are given by key. It leaves out monitors without confirm, and flaky checks, which more probes would only bring up
// by chance.
func (t *Trouble) NeededWithout(suspects map[uint64]bool) (keys []uint64) {
	candidates := slices.DeleteFunc(slices.Clone(t.down), func(c *policy.Check) bool {
		return suspects[c.Key] || c.Monitor.Confirm == 0
	})
	if len(candidates) == 0 {
		return nil
	}

	pools := t.poolsAtRisk(suspects)
	for _, c := range candidates {
		if !pools[c.Pool()] {
			continue
		}

		id, _ := policy.SplitCheckID(c.ID)
		if v := t.state.Verdicts.Ref(id); v == nil || v.Failures == nil || !v.Failures.Flaky {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// poolsAtRisk returns the pools in which a recovery is urgent, because the suspects have started to fail: those that
// would be left with too few endpoints, and all pools of the services that would be left with only a last resort.
func (t *Trouble) poolsAtRisk(suspects map[uint64]bool) map[string]bool {
	s := t.state
	v := outlook{Trouble: t, controls: s.ActiveControls(""), known: map[string]bool{}}
	lost := v.lostThrough(suspects)
	if len(lost) == 0 {
		return nil
	}

	atRisk := maps.Clone(lost)
	for _, o := range s.Services.Refs {
		svc := &o.Spec
		if v.stranded(&svc.Steer, lost) || (svc.Inside != nil && v.stranded(&svc.Inside.Steer, lost)) {
			for pool := range s.PoolsOf(svc) {
				atRisk[pool] = true
			}
		}
	}
	return atRisk
}

// An outlook says what would be left if all failing checks went down. Endpoints that fail together cannot replace one
// another.
type outlook struct {
	*Trouble
	controls policy.ActiveControls
	known    map[string]bool // the results of survives
}

// lostThrough returns the pools that would not survive, and in which a suspect may have clients.
func (v *outlook) lostThrough(suspects map[uint64]bool) map[string]bool {
	endpoints, pools := map[string]bool{}, map[string]bool{}
	for i := range v.checks {
		if c := &v.checks[i]; suspects[c.Key] {
			endpoints[c.Endpoint], pools[c.Pool()] = true, true
		}
	}

	lost := map[string]bool{}
	for name := range pools {
		o := v.state.Pools.Ref(name)
		if o == nil || v.survives(name) {
			continue
		}

		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; endpoints[policy.EndpointID(name, e.Name)] && v.eligible(&o.Spec, e) {
				lost[name] = true
			}
		}
	}
	return lost
}

// eligible reports whether an endpoint may get clients while it is up.
func (v *outlook) eligible(pool *policy.Pool, e *policy.Endpoint) bool {
	effect := v.controls.EffectOn(pool, e)
	return effect.Down == "" && (effect.Drained == "" || effect.GivesWay)
}

// survives reports whether a pool would keep its minAvailable.
func (v *outlook) survives(name string) bool {
	result, ok := v.known[name]
	o := v.state.Pools.Ref(name)
	if ok || o == nil {
		return result
	}

	pool := &o.Spec
	need := max(1, pool.MinAvailable.Of(len(pool.Endpoints)))
	for i := 0; i < len(pool.Endpoints) && need > 0; i++ {
		e := &pool.Endpoints[i]
		h := v.state.Health(pool, e, v.failing)
		if (h.Status == policy.Up || len(h.Checks) == 0) && e.WeightOr1() > 0 && v.eligible(pool, e) {
			need--
		}
	}

	v.known[name] = need == 0
	return need == 0
}

// stranded reports whether a tree uses a lost pool, and none that survives.
func (v *outlook) stranded(tree *policy.Steering, lost map[string]bool) bool {
	pools := v.state.PoolsOf(&policy.Service{Steer: *tree})
	affected := false
	for name := range pools {
		affected = affected || lost[name]
	}
	if !affected {
		return false
	}

	for name := range pools {
		if v.survives(name) {
			return false
		}
	}
	return true
}
