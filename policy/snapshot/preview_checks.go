package snapshot

import (
	"reflect"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// recheckedServices counts the services that use an endpoint whose health a change may alter, because it is checked in a
// new way.
func recheckedServices(before, after *policy.State) (count int) {
	names := after.Pools.Touched(before.Pools)
	if len(after.Monitors.Touched(before.Monitors)) > 0 {
		names = nil
		for name := range after.Pools.Refs {
			names = append(names, name)
		}
	}

	pools := map[string]bool{}
	for _, name := range names {
		was, is := before.Pools.Ref(name), after.Pools.Ref(name)
		if was != nil && is != nil && rechecked(before, after, &was.Spec, &is.Spec) {
			pools[name] = true
		}
	}
	if len(pools) == 0 {
		return 0
	}

	for _, o := range after.Services.Refs {
		for pool := range after.PoolsOf(&o.Spec) {
			if pools[pool] {
				count++
				break
			}
		}
	}
	return count
}

// rechecked reports whether a change may alter the verdict on any endpoint that it keeps in a pool.
func rechecked(before, after *policy.State, was, is *policy.Pool) bool {
	kept := make(map[string]*policy.Endpoint, len(was.Endpoints))
	for i := range was.Endpoints {
		kept[was.Endpoints[i].Name] = &was.Endpoints[i]
	}

	for i := range is.Endpoints {
		e := &is.Endpoints[i]
		old := kept[e.Name]
		if old == nil {
			continue
		}

		names, _ := is.MonitorsOf(e).Names()
		for _, name := range names {
			a, b := before.Monitors.Ref(name), after.Monitors.Ref(name)
			v := before.Verdicts.Ref(policy.CheckID(was, old, name))
			switch {
			case b == nil:
			case a == nil || !reflect.DeepEqual(was.MonitorsOf(old), is.MonitorsOf(e)) || !reflect.DeepEqual(old.Probe, e.Probe):
				return true
			case a.Rev != b.Rev && mayJudgeOtherwise(a.Spec.WithDefaults(), b.Spec.WithDefaults(), v):
				return true
			}
		}
	}
	return false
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
