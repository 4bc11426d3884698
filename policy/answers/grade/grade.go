// Package grade gives an endpoint the state that every view shows. It is the part of package assess that snapshot and
// capacity need too, and they cannot import assess. Nothing that is hashed may use it.
package grade

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
)

// The states of an endpoint.
const (
	Up       = "up"
	Degraded = "degraded"
	Down     = "down"
	Drained  = "drained"
	Unknown  = "unknown"
)

// An Endpoint holds the facts that an endpoint's state depends on.
type Endpoint struct {
	State *policy.State
	Pool  *policy.Pool
	Spec  *policy.Endpoint

	Status    policy.Status // the one that answers are based on, ignoring drains
	Drained   bool
	Forced    bool
	Addresses []policy.AddressStatus
	Frozen    bool // too few vantages can probe it
}

// Grade returns the endpoint's state. A healthy standby is up although no answer has it, and a dead endpoint is down
// even if panic mode serves it. A share changes nothing, because scripts that wait for "up" must not fail during one.
func (e Endpoint) Grade() string {
	switch {
	case e.Drained:
		return Drained
	case e.Status == policy.Down && !e.Forced && health.IsStandby(e.State, e.Pool, e.Spec):
		return Up
	case e.Status == policy.Down:
		return Down
	case e.Status == policy.Unknown:
		return Unknown
	case e.impaired():
		return Degraded
	case e.Frozen && !e.Forced:
		return Unknown
	}
	return Up
}

// impaired reports whether the endpoint has a dead address, or a check that is down, unreliable or still recovering.
func (e Endpoint) impaired() bool {
	names, _ := e.Pool.MonitorsOf(e.Spec).Names()
	for _, name := range names {
		v := e.State.Verdicts.Ref(policy.CheckID(e.Pool, e.Spec, name))
		if v != nil && (v.Status == policy.Down || (v.Status == policy.Up && v.Ramp < 100) || v.Failures.Impaired()) {
			return true
		}
	}

	return slices.ContainsFunc(e.Addresses, func(a policy.AddressStatus) bool { return a.Status == policy.Down })
}

// FailsPartly reports whether a member passes only some of its probes, even if it is forced up.
func FailsPartly(m *steer.Member) bool { return m.Failures.Measured && m.Failures.Regained == 0 }

// MayServe reports whether clients that are sent to a member may be served. One that is down may still pass probes.
func MayServe(m *steer.Member) bool {
	return m.Status != policy.Down || m.Fallback != steer.NoFallback || FailsPartly(m)
}
