package policy

import (
	"cmp"
	"slices"
)

// ControlEffect is the combined effect of all controls on one endpoint, for one service.
type ControlEffect struct {
	Up, Down, Drained string // IDs of the controls in effect, or ""
	DownSince         int64  // state clock at which the force-down started
	Share             int    // percentage of its usual clients that it keeps; 100 by default
	Shared            string // ID of the control that sets Share
	Near              bool   // a control on it is about to start, or is ramping
	GivesWay          bool   // it is drained, and all of its drains give way
}

// IDs returns the IDs of the controls in effect, without duplicates.
func (f *ControlEffect) IDs() (list []string) {
	for _, id := range []string{f.Up, f.Drained, f.Down, f.Shared} {
		if id != "" && !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}

// ActiveControls holds the active and imminent controls that apply to one service, in order of precedence.
type ActiveControls struct {
	s    *State
	list []targetedControl
}

// targetedControl is a control with its parsed target.
type targetedControl struct {
	*Control
	target Target
}

// ActiveControls returns the active and imminent controls that apply to a service's endpoints. For the service "", it leaves
// out all controls that target a service.
func (s *State) ActiveControls(service string) ActiveControls {
	f := ActiveControls{s: s}
	if s.Controls.Len() == 0 {
		return f
	}

	for _, c := range s.Controls.Refs {
		if !c.Active() && c.Phase != Imminent {
			continue
		}
		if t := c.Selection(); t.Kind != TargetService || t.Name == service {
			f.list = append(f.list, targetedControl{c, t})
		}
	}

	slices.SortFunc(f.list, func(a, b targetedControl) int { return b.ComparePrecedence(a.Control) })
	return f
}

// WithoutServiceForceDowns returns a copy of f without the force-downs that target the service itself.
func (f ActiveControls) WithoutServiceForceDowns() ActiveControls {
	f.list = slices.DeleteFunc(slices.Clone(f.list), func(c targetedControl) bool { return c.Action == ForceDown && c.target.Kind == TargetService })
	return f
}

// ComparePrecedence compares the precedence of two controls, and returns a positive number if c wins. An operator's control
// beats a drill's, and a drill's beats automation's. Within one source, the newest wins.
func (c *Control) ComparePrecedence(other *Control) int {
	rank := func(s Source) int { return slices.Index([]Source{ByAutomation, ByDrill, ByOperator}, s) }
	return cmp.Or(cmp.Compare(rank(c.Source), rank(other.Source)), cmp.Compare(c.CreatedAt, other.CreatedAt),
		cmp.Compare(len(c.ID), len(other.ID)), cmp.Compare(c.ID, other.ID))
}

// EffectOn returns the combined effect of the controls on an endpoint.
func (f ActiveControls) EffectOn(pool *Pool, e *Endpoint) ControlEffect {
	return f.combine(pool, e, nil)
}

// Removing returns the controls that keep an endpoint out of answers.
func (f ActiveControls) Removing(pool *Pool, e *Endpoint) (list []*Control) {
	f.combine(pool, e, func(c *Control, overriddenBy string) {
		if overriddenBy == "" && (c.Action == ForceDown || c.KeptPercent() == 0) {
			list = append(list, c)
		}
	})
	return list
}

// combine applies the controls that cover an endpoint in order of precedence. A force-up overrides the drains and
// force-downs after it. A drain and a force-down do not compete: an endpoint stays drained under a newer force-down.
// Among shares the first one wins, and a control that is still ramping can only lower the share.
//
// If visit is not nil, it is called for each active control that covers the endpoint, with the ID of the control that
// overrides it, or "".
func (f ActiveControls) combine(pool *Pool, e *Endpoint, visit func(c *Control, by string)) ControlEffect {
	r := ControlEffect{Share: 100}
	if len(f.list) == 0 {
		return r
	}

	region := f.s.Region(e.RegionOr(pool))
	forceUp, share := "", "" // IDs of the first force-up, and of the first share that has finished ramping
	for i := range f.list {
		c := f.list[i].Control
		if t := f.list[i].target; (t.Kind != TargetService && !t.Covers(region, pool, e)) || c.Outage.Awaits(pool, e) {
			continue
		}
		if !c.Active() {
			r.Near = r.Near || forceUp == ""
			continue
		}

		by := ""
		switch kept := c.KeptPercent(); {
		case c.Action == ForceUp && forceUp != "": // redundant
		case c.Action == ForceUp:
			by, forceUp = cmp.Or(r.Drained, r.Down), c.ID
			if by == "" {
				r.Up = c.ID
			}
		case c.Action == Share && share != "":
			by = share
		case (c.Action == Drain || c.Action == ForceDown || kept == 0) && forceUp != "":
			by = forceUp
		case c.Action == ForceDown:
			if r.Down == "" {
				r.Down, r.DownSince = c.ID, c.Since()
			}
		case kept == 0:
			r.GivesWay = c.GivesWay() && (r.Drained == "" || r.GivesWay)
			r.Drained = cmp.Or(r.Drained, c.ID)
			if c.Action == Share {
				share = c.ID
			}
		default:
			if kept < r.Share {
				r.Share, r.Shared = kept, c.ID
			}
			if !c.HasStepsLeft() {
				share = c.ID
			}
		}

		r.Near = r.Near || (by == "" && c.HasStepsLeft())
		if visit != nil {
			visit(c, by)
		}
	}

	if r.Drained != "" {
		r.Share, r.Shared = 100, ""
	}
	return r
}

// ControlOverlap describes the endpoints that a control covers, and the other controls that it competes with on them.
type ControlOverlap struct {
	Count        int               // number of endpoints covered
	Endpoints    []CoveredEndpoint // at most MaxCoveredEndpoints of them
	Overrides    []string          // IDs of the controls that this one overrides on some endpoint
	OverriddenBy []string
}

// MaxCoveredEndpoints is the maximum number of endpoints listed for one control.
const MaxCoveredEndpoints = 100

// CoveredEndpoint is an endpoint that a control covers.
type CoveredEndpoint struct {
	Endpoint     string
	Measured     Status
	OverriddenBy string // ID of the control that takes precedence, or ""
}

// ControlOverlaps returns the coverage and overlaps of every control, by ID. For an inactive control, it lists the endpoints
// that the control would cover.
func (s *State) ControlOverlaps() map[string]ControlOverlap {
	found := map[string]*ControlOverlap{}
	own := map[string]bool{} // services that a control targets directly
	for id, c := range s.Controls.All {
		found[id] = &ControlOverlap{}
		t := c.Selection()
		if t.Kind == TargetService {
			own[t.Name] = true
		}

		if !c.Active() {
			for pool, e := range s.CoveredEndpoints(t) {
				found[id].addEndpoint(s, pool, e, "")
			}
		}
	}

	s.collectOverlaps(found, "", nil)
	for id, o := range s.Services.Refs {
		if own[id] {
			used := map[string]bool{}
			for name := range s.PoolsOf(&o.Spec) {
				used[name] = true
			}
			s.collectOverlaps(found, id, used)
		}
	}

	list := make(map[string]ControlOverlap, len(found))
	for id, r := range found {
		slices.Sort(r.Overrides)
		slices.Sort(r.OverriddenBy)
		r.Overrides, r.OverriddenBy = slices.Compact(r.Overrides), slices.Compact(r.OverriddenBy)
		list[id] = *r
	}
	return list
}

// collectOverlaps adds to found the overlaps on the pools in used, as one service sees them. With service "" and used
// nil, it does so for all pools, without the controls that target a service.
func (s *State) collectOverlaps(found map[string]*ControlOverlap, service string, used map[string]bool) {
	f := s.ActiveControls(service)
	for name, o := range s.Pools.Refs {
		if used != nil && !used[name] {
			continue
		}

		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			f.combine(&o.Spec, e, func(c *Control, by string) {
				r := found[c.ID]
				if t, _ := ParseTarget(c.Target); (t.Kind == TargetService) == (service != "") { // the other controls were counted in the pass without a service
					r.addEndpoint(s, &o.Spec, e, by)
				}
				if other := found[by]; other != nil {
					r.OverriddenBy = append(r.OverriddenBy, by)
					other.Overrides = append(other.Overrides, c.ID)
				}
			})
		}
	}
}

// addEndpoint counts a covered endpoint, and lists it unless the list is full.
func (r *ControlOverlap) addEndpoint(s *State, pool *Pool, e *Endpoint, by string) {
	r.Count++
	if r.Count <= MaxCoveredEndpoints {
		r.Endpoints = append(r.Endpoints, CoveredEndpoint{EndpointID(pool.Name, e.Name), s.Health(pool, e, nil).Status, by})
	}
}
