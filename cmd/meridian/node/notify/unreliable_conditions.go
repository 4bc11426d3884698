package notify

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// flaps reports whether an endpoint goes down and up by chance, because it is unreliable and its monitor does not act
// on that. Such an endpoint must not open and close the incidents of its region and services. One that a
// reliable check finds down does not flap.
func flaps(s *policy.State, h *policy.Health, i policy.Incident) bool {
	if !i.Unreliable() || i.Avoided {
		return false
	}

	return !slices.ContainsFunc(h.Down, func(check string) bool {
		v, _ := s.Verdicts.Get(check)
		return !v.Failures.Unreliable()
	})
}

// markUnreliable keeps the condition of an endpoint or pool open while it is in an incident, whether or not it is down
// at the moment. i may be the zero Incident.
func (c *condition) markUnreliable(event, name string, i policy.Incident) {
	if i.FailureVerdict == nil || c.down {
		return
	}

	c.down, c.unreliable = true, true
	c.since, c.event = i.Began, event
	c.downText = fmt.Sprintf("%s %s is %s; %s", event, name, i.Text(), i.Effect())
	c.upText = fmt.Sprintf("%s %s is reliable again", event, name)
	if !i.Impaired() {
		c.downText = fmt.Sprintf("%s %s was unreliable, and is being watched for a relapse", event, name)
	}
}

// addUnreliablePools opens the conditions of the pools that are unreliable as a whole. The pools must have been added.
func (ev *evaluation) addUnreliablePools() {
	for _, pool := range ev.state.PoolsInIncident() {
		c := ev.conds["pool/"+pool.Name]
		c.markUnreliable("pool", pool.Name, ev.state.PoolIncident(pool))
		if c.unreliable && allDrained(ev.controls, pool) {
			c.severity = notification.Warning
		}
		ev.conds["pool/"+pool.Name] = c
	}
}

// allDrained reports whether all endpoints of a pool are drained, so that its failures reach no client.
func allDrained(controls policy.ActiveControls, pool *policy.Pool) bool {
	for i := range pool.Endpoints {
		if controls.EffectOn(pool, &pool.Endpoints[i]).Drained == "" {
			return false
		}
	}
	return true
}

// usesAny reports whether a service uses one of the pools.
func usesAny(s *policy.State, service string, pools map[string]bool) bool {
	if o := s.Services.Ref(service); o != nil && len(pools) > 0 {
		for pool := range s.PoolsOf(&o.Spec) {
			if pools[pool] {
				return true
			}
		}
	}
	return false
}
