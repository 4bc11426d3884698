package window

import (
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// Cause returns why an endpoint left the answers of a service between two snapshots.
func Cause(old, next *snapshot.Snapshot, service, endpoint string) string {
	cause, _, _ := departureCause(old, next, service, endpoint)
	return cause
}

// departureCause returns why an endpoint left the answers of a service, the object responsible, and when that was
// decided. The cause is a promotion, a control, the endpoint's health, a configuration change, or else a preference for
// other endpoints.
func departureCause(old, next *snapshot.Snapshot, service, endpoint string) (cause, by string, decided int64) {
	was, is := old.State, next.State
	pool, name := policy.SplitEndpointID(endpoint)
	o, ok := is.Pools.Get(pool)
	e := find.PoolEndpoint(&o.Spec, name)
	svc, exists := is.Services.Get(service)
	if !ok || e == nil || !exists {
		return policy.DepartureConfiguration, "", is.Clock
	}
	if cause, by, decided, ok := promotionCause(was, is, endpoint); ok {
		return cause, by, decided
	}

	covers := func(c policy.Control) bool {
		t := c.Selection()
		return t.Covers(is.Region(e.RegionOr(&o.Spec)), &o.Spec, e) || (t.Kind == policy.TargetService && t.Name == service)
	}

	var newest policy.Control
	for id, c := range is.Controls.All {
		if !c.Active() || c.Action == policy.ForceUp || c.CreatedAt < newest.CreatedAt {
			continue
		}
		if tookEffect(was.Controls.Ref(id), &c) && covers(c) {
			newest = c
		}
	}

	// A simulated outage is detected over several changes, which a slower node publishes together. The nodes' records
	// can be merged only if all name the same control and time, so they name the first detection.
	if newest.Drill != "" && slices.Contains(is.OutageControls(), newest.ID) {
		for _, c := range is.SimulatedOutages() {
			if at := detectedAt(is, c); at != 0 && covers(c) {
				return string(c.Action), "control/" + c.ID, at
			}
		}
	}

	if newest.ID != "" {
		return string(newest.Action), "control/" + newest.ID, max(newest.CreatedAt, newest.StartsAt)
	}

	if v, _ := is.DecisiveVerdict(&o.Spec, e, nil); v.NewHost != "" && v.Status == policy.Unknown {
		return policy.DepartureConfiguration, "", is.Clock // it has a new address, and has not failed
	}

	before, _, _ := old.Effective(pool, name)
	now, _, _ := next.Effective(pool, name)

	// A node in island mode may have kept it as a last resort until the verdict arrived, or until its island verdicts on
	// the other endpoints ended.
	overdue := (old.DownInIslandMode(pool, name) || !old.SameIsland(next)) && is.Health(&o.Spec, e, nil).Status == policy.Down
	if (now != before && now != policy.Up) || overdue {
		if next.DownInIslandMode(pool, name) && !old.DownInIslandMode(pool, name) {
			return policy.DepartureIsland, "", 0
		}
		if v, ok := is.DecisiveVerdict(&o.Spec, e, nil); ok && v.Since > 0 {
			return policy.DepartureVerdict, "check/" + v.Check, v.Since
		}
		return policy.DepartureVerdict, "", is.Clock
	}

	if i := is.IncidentOf(&o.Spec, e); i.Avoided && i.Unreliable() && !i.Recovered() {
		return policy.DepartureVerdict, "check/" + i.Check, i.Since
	}

	oldPool, _ := was.Pools.Get(pool)
	oldService, _ := was.Services.Get(service)
	if oldPool.Rev != o.Rev || oldService.Rev != svc.Rev {
		return policy.DepartureConfiguration, "", is.Clock
	}

	if i := is.PoolIncident(&o.Spec); i.Avoided && i.Unreliable() && !i.Recovered() { // it left with the rest of its pool
		return policy.DepartureVerdict, "check/" + i.Check, i.Since
	}
	return policy.DepartureSteering, "", is.Clock
}

// detectedAt returns when the vantages first detected the outage that c simulates, or 0 if they have not.
func detectedAt(s *policy.State, c policy.Control) int64 {
	run, _ := s.Drills.Get(c.Drill)
	for i := range run.Steps {
		if slices.Contains(run.Steps[i].Controls, c.ID) {
			return run.Steps[i].DetectedAt
		}
	}

	return 0
}

// tookEffect reports whether an active control acts otherwise than it did before. before is nil if it is new.
func tookEffect(before, c *policy.Control) bool {
	if c.Outage != nil {
		return c.Moved != 0 && (before == nil || before.Moved != c.Moved)
	}
	return before == nil || !before.Active() || before.KeptPercent() != c.KeptPercent() || (before.AwaitsDestination && !c.AwaitsDestination)
}
