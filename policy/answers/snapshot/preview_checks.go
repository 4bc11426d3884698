package snapshot

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// undecidedServices returns [Preview.Rechecked] and [Preview.DependsOn] for the change from before to s.
func (s *Snapshot) undecidedServices(before *Snapshot, settled *Comparison) (count int, dependsOn []string, err error) {
	checked, err := settled.after.poolsAtStake(changedChecks(before.State, s.State))
	if err != nil {
		return 0, nil, err
	}

	causes := map[string]map[string]bool{"checks": checked, "lookups": unresolvedPools(before.State, s.State), "loads": settled.reshedPools()}
	maps.DeleteFunc(causes, func(_ string, pools map[string]bool) bool { return len(pools) == 0 })
	if len(causes) == 0 {
		return 0, nil, nil
	}

	found := map[string]bool{}
	for _, o := range s.State.Services.Refs {
		undecided := false
		for pool := range s.State.PoolsOf(&o.Spec) {
			for cause, pools := range causes {
				if pools[pool] {
					undecided, found[cause] = true, true
				}
			}
		}

		if undecided {
			count++
		}
	}
	return count, slices.Sorted(maps.Keys(found)), nil
}

// A changedCheck is a check whose verdict may follow from a change.
type changedCheck struct {
	id, pool, endpoint string // endpoint is an ID
	rechecked          bool   // it judges an existing endpoint in a new way; otherwise the endpoint or its address is new
	drained            bool
}

// changedChecks returns the checks that a change adds, or whose verdicts it may alter.
func changedChecks(before, after *policy.State) (list []changedCheck) {
	renamed := probedAsOtherService(before, after)
	names := slices.AppendSeq(after.Pools.Touched(before.Pools), maps.Keys(renamed))
	if len(after.Monitors.Touched(before.Monitors)) > 0 {
		for name := range after.Pools.Refs {
			names = append(names, name)
		}
	}
	slices.Sort(names)

	controls := after.ActiveControls("")
	for _, name := range slices.Compact(names) {
		was, _ := before.Pools.Get(name)
		is, _ := after.Pools.Get(name)
		kept := make(map[string]*policy.Endpoint, len(was.Spec.Endpoints))
		for i := range was.Spec.Endpoints {
			kept[was.Spec.Endpoints[i].Name] = &was.Spec.Endpoints[i]
		}

		for i := range is.Spec.Endpoints {
			e := &is.Spec.Endpoints[i]
			old := kept[e.Name]
			monitors, _ := is.Spec.MonitorsOf(e).Names()
			for _, m := range monitors {
				c := changedCheck{id: policy.CheckID(&is.Spec, e, m), pool: name, endpoint: policy.EndpointID(name, e.Name)}
				c.rechecked = old != nil && (renamed[name] || rechecked(before, after, &was.Spec, &is.Spec, old, e, m))
				if c.rechecked || old == nil || old.ProbeHost(nil) != e.ProbeHost(nil) {
					c.drained = controls.EffectOn(&is.Spec, e).Drained != ""
					list = append(list, c)
				}
			}
		}
	}
	return list
}

// rechecked reports whether a change may alter the verdict of a monitor on an endpoint that it keeps in a pool.
func rechecked(before, after *policy.State, was, is *policy.Pool, old, e *policy.Endpoint, name string) bool {
	a, b := before.Monitors.Ref(name), after.Monitors.Ref(name)
	switch {
	case b == nil:
		return false
	case a == nil || !reflect.DeepEqual(was.MonitorsOf(old), is.MonitorsOf(e)) || !reflect.DeepEqual(old.Probe, e.Probe):
		return true
	}

	v := before.Verdicts.Ref(policy.CheckID(was, old, name))
	return a.Rev != b.Rev && mayJudgeOtherwise(a.Spec.AtLevel(after.Feature), b.Spec.AtLevel(after.Feature), v)
}

// mayJudgeOtherwise reports whether replacing the monitor a with b may change a verdict, which may be nil. Both monitors
// must have their defaults.
func mayJudgeOtherwise(a, b monitor.Monitor, v *policy.Verdict) bool {
	a.Owner = b.Owner
	if v != nil && (v.Status == policy.Down || v.Failures.InIncident()) { // nearly any setting may let it return
		return !reflect.DeepEqual(a, b)
	}

	stricter := b.Timeout < a.Timeout || b.FailureLimit() < a.FailureLimit() || (b.Exclusive && !a.Exclusive)
	otherVoters := a.Quorum != b.Quorum || a.Vantages != b.Vantages
	return stricter || otherVoters || a.Fingerprint() != b.Fingerprint() || !reflect.DeepEqual(a.Target, b.Target)
}

// probedAsOtherService returns the pools for which "{service}" in a monitor stands for another name after a change.
func probedAsOtherService(before, after *policy.State) map[string]bool {
	if before.Services.Sum() == after.Services.Sum() && before.Templates.Sum() == after.Templates.Sum() {
		return nil
	}

	naming := map[string]bool{}
	for name, o := range after.Monitors.Refs {
		if strings.Contains(o.Spec.Fingerprint(), "{service}") {
			naming[name] = true
		}
	}
	if len(naming) == 0 {
		return nil
	}

	was, pools := map[string]string{}, map[string]bool{}
	for _, c := range before.Checks() {
		was[c.ID] = c.Service
	}
	for _, c := range after.Checks() {
		if name := was[c.ID]; naming[c.Monitor.Name] && name != "" && name != c.Service {
			pools[c.Pool()] = true
		}
	}
	return pools
}

// poolsAtStake returns the pools that some checks may change in ways that no effect shows: those that are checked in a
// new way, and those whose other endpoints the verdicts could take out or bring back, as through downWhen.
func (s *Snapshot) poolsAtStake(checks []changedCheck) (map[string]bool, error) {
	if len(checks) == 0 {
		return nil, nil
	}

	pools, own := map[string]bool{}, map[string]bool{}
	for _, c := range checks {
		own[c.endpoint] = true
		if c.rechecked {
			pools[c.pool] = true
		}
	}

	sameStatus := func(a, b steer.Member) bool { return a.Status == b.Status || own[a.ID] }
	for _, status := range []policy.Status{policy.Down, policy.Up} {
		state := s.State.Clone()
		for _, c := range checks {
			if v, _ := state.Verdicts.Get(c.id); v.Status != status {
				state.Verdicts.Set(c.id, policy.Verdict{Check: c.id, Status: status, Since: state.Clock, Ramp: 100, DownWhileDrained: c.drained && status == policy.Down})
			}
		}

		other, err := Compile(s, state, s.local)
		if err != nil {
			return nil, fmt.Errorf("previewing the answers if the changed checks are %v: %w", status, err)
		}

		for name := range state.Pools.Refs {
			if a, b := s.pool(name), other.pool(name); (a.Panic == "") != (b.Panic == "") || !slices.EqualFunc(a.Members, b.Members, sameStatus) {
				pools[name] = true
			}
		}
	}
	return pools, nil
}

// unresolvedPools returns the pools in which a change flattens a hostname that the vantages have yet to look up.
func unresolvedPools(before, after *policy.State) map[string]bool {
	pools := map[string]bool{}
	for name, o := range after.FlatteningPools {
		for i := range o.Spec.Endpoints {
			if r, external := after.ResolutionOf(&o.Spec.Endpoints[i]); external && !before.Resolutions.Has(r.Name.Key()) && len(r.Addresses) == 0 {
				pools[name] = true
			}
		}
	}
	return pools
}

// reshedPools returns the pools whose clients the leader may shed differently after the compared change: the loaded
// ones whose capacity changes, and those that shed already and are in a service that changes.
func (c *Comparison) reshedPools() map[string]bool {
	before, after := c.before.State, c.after.State
	if after.Loads.Len()+before.Sheds.Len() == 0 {
		return nil
	}

	pools := map[string]bool{}
	if before.Sheds.Len() > 0 {
		for _, id := range c.after.ChangedServices(c.before) {
			if svc := c.after.serviceByID(id); svc != nil {
				for _, p := range svc.Pools() {
					if slices.ContainsFunc(before.CapacityTargets(p.Name), before.Sheds.Has) {
						pools[p.Name] = true
					}
				}
			}
		}
	}

	var loaded map[string]bool // predicted only if needed
	for name := range after.Pools.Refs {
		if reflect.DeepEqual(capacitiesOf(before, name), capacitiesOf(after, name)) {
			continue
		}
		if loaded == nil {
			loaded = c.loadedTargets()
		}

		// While anything is shed, every capacity also limits what its pool accepts.
		if before.Sheds.Len() > 0 || slices.ContainsFunc(after.CapacityTargets(name), func(t string) bool { return loaded[t] }) {
			pools[name] = true
		}
	}
	return pools
}

// capacitiesOf returns the capacities of a pool and of its region. Either may be nil.
func capacitiesOf(s *policy.State, pool string) (limits [2]*policy.Capacity) {
	o, _ := s.Pools.Get(pool)
	limits[0] = o.Spec.Capacity
	if r := s.Region(o.Spec.Region); r != nil {
		limits[1] = r.Capacity
	}
	return limits
}

// loadedTargets returns the pools and regions that are above their low watermark after the compared change.
func (c *Comparison) loadedTargets() map[string]bool {
	loaded := map[string]bool{}
	for _, t := range c.forecast(c.after.State.Clock).Targets {
		loaded[t.Target] = t.Result == capacity.Tight || t.Result == capacity.Overloaded
	}
	return loaded
}
