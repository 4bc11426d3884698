package policy

import "slices"

// Health is an endpoint's health, combined from the verdicts on all its checks.
type Health struct {
	Status Status
	Ramp   int      // percentage of its weight that it has regained
	Since  int64    // state clock at the latest change of any of the verdicts
	Checks []string // check IDs; empty if the endpoint has no monitor
	Down   []string // the checks that are down
	Own    bool     // down only by this node's local (island) verdicts
}

// Telling returns the verdict that best explains an endpoint's health: one that is down if the endpoint is down, and
// otherwise the first. ok is false if the endpoint has no monitor.
func (s *State) Telling(pool *Pool, e *Endpoint, down map[string]bool) (v Verdict, ok bool) {
	h := s.Health(pool, e, down)
	if len(h.Checks) == 0 {
		return v, false
	}
	id := h.Checks[0]
	if len(h.Down) > 0 && h.Status == Down {
		id = h.Down[0]
	}
	if v, ok = s.Verdicts.Get(id); !ok {
		v = Verdict{Check: id, Ramp: 100}
	}
	return v, true
}

// Health combines the verdicts on an endpoint's checks. down holds the IDs of checks that only this node considers
// down.
func (s *State) Health(pool *Pool, e *Endpoint, down map[string]bool) Health {
	names, need := pool.SetOf(e).Names()
	h := Health{Ramp: 100}
	if len(names) == 0 {
		return h
	}
	var ramps []int
	var up, unknown, measured int
	for _, m := range names {
		id := CheckID(pool, e, m)
		h.Checks = append(h.Checks, id)
		v, ok := s.Verdicts.Get(id)
		if !ok {
			v = Verdict{Ramp: 100}
		}
		h.Since = max(h.Since, v.Since)
		if v.Status == Up {
			measured++
		}
		switch {
		case v.Status == Down || down[id]:
			h.Down = append(h.Down, id)
		case v.Status == Up:
			up++
			ramps = append(ramps, v.Ramp)
		default:
			unknown++
		}
	}
	switch {
	case up >= need:
		h.Status = Up
		slices.SortFunc(ramps, func(a, b int) int { return b - a })
		h.Ramp = ramps[need-1] // the slowest ramp among the best checks that it needs
	case up+unknown >= need:
		h.Status = Unknown
	default:
		h.Status = Down
		h.Own = measured+unknown >= need
	}
	return h
}
