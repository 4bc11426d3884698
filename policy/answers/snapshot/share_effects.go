package snapshot

import "github.com/meridian-gtm/meridian/policy"

// IneffectiveIn returns a service in which a share or a step leaves its target more clients than it says, or "" if there is
// none. movesSome reports whether it moves any clients.
func (s *Snapshot) IneffectiveIn(c *policy.Control) (service string, movesSome bool) {
	if kept := c.KeptPercent(); !c.Active() || kept == 0 || kept == 100 {
		return "", false
	}

	for _, svc := range s.ServicesOf(s.State.EndpointsOf(c.Selection())) {
		for side := range svc.sides {
			for _, e := range side.shares {
				if e.Control != c.ID {
					continue
				}

				movesSome = movesSome || e.Moves
				if e.Stays && service == "" {
					service = svc.ID
				}
			}
		}
	}
	return service, movesSome
}
