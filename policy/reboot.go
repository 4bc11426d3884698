package policy

import (
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// RebootLife is how long the drain of a rebooting server lasts at most. That is longer than a sidecar waits for its clients.
const RebootLife = units.Duration(20 * time.Minute)

// rebootScope begins the scope that lets the sidecars of some pools drain their servers for a reboot.
const rebootScope = "reboot/"

// grantsReboot reports whether the scopes have "reboot/POOL" for a pool.
func (l Scopes) grantsReboot(pool string) bool {
	for _, scope := range l {
		if pattern, ok := strings.CutPrefix(scope, rebootScope); ok && (Scopes{"pool/" + pattern}).matches(TargetPool, pool) {
			return true
		}
	}
	return false
}

// CheckReboot returns an error unless a sidecar with some scopes may drain an endpoint for a reboot, and end that drain.
func (s *State) CheckReboot(scopes Scopes, pool *Pool, e *Endpoint) error {
	switch {
	case !scopes.grantsReboot(pool.Name) || !scopes.Allow(s, EndpointID(pool.Name, e.Name)):
		return apierr.Errorf(apierr.Forbidden, "the token lacks the scope %s%s", rebootScope, pool.Name)
	case s.ObservesRoles(pool):
		return apierr.Errorf(apierr.Forbidden, "pool %s steers by role, so only an operator may drain its servers", pool.Name)
	}
	return nil
}

// RebootDrain returns the drain that has taken an endpoint out for a reboot, or nil.
func (s *State) RebootDrain(pool *Pool, e *Endpoint) *Control {
	for _, c := range s.Controls.Refs {
		if c.Reboot && c.Selection().Covers(s.Region(e.RegionOr(pool)), pool, e) {
			return c
		}
	}
	return nil
}
