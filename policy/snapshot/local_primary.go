package snapshot

import "github.com/meridian-gtm/meridian/policy"

// Primary returns a pool's primary as this node has it. That differs from the state's record if the node has followed a
// promotion by itself, or has found the primary down in island mode.
func (s *Snapshot) Primary(pool string) policy.Primary {
	primary, _ := s.State.Primaries.Get(pool)
	if w := s.local.Writers[pool]; w.Primary != "" && w.Primary != primary.Endpoint {
		primary = policy.Primary{Endpoint: w.Primary, Since: w.Since, Before: primary.Endpoint}
	}

	o := s.State.Pools.Ref(pool)
	if o == nil || primary.Lost != 0 || !s.local.Writers[pool].Unconfirmed {
		return primary
	}

	for i := range o.Spec.Endpoints {
		if e := &o.Spec.Endpoints[i]; e.Name == primary.Endpoint {
			if h := s.State.Health(&o.Spec, e, s.local.Down); len(h.Down) > 0 && h.Status == policy.Down {
				primary.Lost = s.local.DownSince[h.Down[0]]
			}
		}
	}
	return primary
}
