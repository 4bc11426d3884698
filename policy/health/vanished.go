package health

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Vanished returns the names of the endpoints of a pool whose time counts toward their removeAfter. They are down while
// another endpoint is up, so the fault is neither the pool's nor the monitor's, and no control explains their failure.
func Vanished(s *policy.State, pool *policy.Pool) map[string]bool {
	down := map[string]bool{}
	someUp := false
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		h := s.HealthOfChecks(pool, e, nil)
		someUp = someUp || h.Status == policy.Up
		if h.Status == policy.Down && e.RemoveAfter != 0 {
			down[e.Name] = true
		}
	}
	if !someUp || len(down) == 0 {
		return nil
	}

	for _, c := range s.Controls.Refs {
		if !c.Active() || (!c.Removes() && c.Action != policy.ForceUp) || drainsGroup(s, c) {
			continue
		}

		t := c.Selection()
		wholePool := t.Kind == policy.TargetService && usesPool(s, t.Name, pool.Name)
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			if down[e.Name] && (wholePool || t.Covers(s.Region(e.RegionOr(pool)), pool, e)) && !drainsItself(s, c, pool, e) {
				delete(down, e.Name)
			}
		}
	}
	return down
}

// drainsGroup reports whether a control takes the clients from a whole pool, place, label or service. That says nothing
// about any one server, so from feature.Machines it explains no failure.
func drainsGroup(s *policy.State, c *policy.Control) bool {
	return s.Feature >= feature.Machines && (c.Action == policy.Drain || c.Action == policy.Share) && !c.TargetsServer()
}

// usesPool reports whether a service steers to a pool.
func usesPool(s *policy.State, service, pool string) bool {
	o := s.Services.Ref(service)
	return o != nil && slices.Contains(slices.Collect(s.PoolsOf(&o.Spec)), pool)
}

// drainsItself reports whether a control that covers an endpoint is a drain of that one server by whoever registered it.
func drainsItself(s *policy.State, c *policy.Control, pool *policy.Pool, e *policy.Endpoint) bool {
	if c.Fleet != "" { // its token may have been replaced since
		return true
	}

	registrant, known := s.Registrants.Get(policy.EndpointID(pool.Name, e.Name))
	return known && c.Actor == registrant && c.Action == policy.Drain && c.Source == policy.ByOperator && c.TargetsServer()
}
