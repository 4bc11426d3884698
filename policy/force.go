package policy

import (
	"cmp"
	"slices"
)

// Force is the combined effect of all controls on one endpoint, for one service.
type Force struct {
	Up, Down, Drained string // IDs of the controls in effect, or ""
	DownSince         int64  // state clock at which the force-down started
	Share             int    // percentage of its usual clients that it keeps; 100 by default
	Shared            string // ID of the control that sets Share
	Near              bool   // a control on it is about to start, or is ramping
	GivesWay          bool   // it is drained, and all of its drains have GiveWay
}

// IDs returns the IDs of the controls in effect, without duplicates.
func (f *Force) IDs() (list []string) {
	for _, id := range []string{f.Up, f.Drained, f.Down, f.Shared} {
		if id != "" && !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}

// Forces holds the active and imminent controls that apply to one service, in order of precedence.
type Forces struct {
	s    *State
	list []targetedControl
}

// targetedControl is a control with its parsed target.
type targetedControl struct {
	*Control
	target Target
}

// Forces returns the active and imminent controls that apply to a service's endpoints. For the service "", it leaves
// out all controls that target a service.
func (s *State) Forces(service string) Forces {
	f := Forces{s: s}
	if s.Controls.Len() == 0 {
		return f
	}
	for _, c := range s.Controls.Refs {
		if !c.Acts() && c.Phase != Near {
			continue
		}
		if t, err := ParseTarget(c.Target); err == nil && (t.Kind != "service" || t.Name == service) {
			f.list = append(f.list, targetedControl{c, t})
		}
	}
	slices.SortFunc(f.list, func(a, b targetedControl) int { return b.Outranks(a.Control) })
	return f
}

// Rehearsed returns a copy of f without the force-downs that target the service itself.
func (f Forces) Rehearsed() Forces {
	f.list = slices.DeleteFunc(slices.Clone(f.list), func(c targetedControl) bool { return c.Action == ForceDown && c.target.Kind == "service" })
	return f
}

// Outranks compares the precedence of two controls, and returns a positive number if c wins. An operator's control
// beats a drill's, and a drill's beats automation's. Within one source, the newest wins.
func (c *Control) Outranks(other *Control) int {
	rank := func(s Source) int { return slices.Index([]Source{ByAutomation, ByDrill, ByOperator}, s) }
	return cmp.Or(cmp.Compare(rank(c.Source), rank(other.Source)), cmp.Compare(c.CreatedAt, other.CreatedAt),
		cmp.Compare(len(c.ID), len(other.ID)), cmp.Compare(c.ID, other.ID))
}

// On returns the combined effect of the controls on an endpoint.
func (f Forces) On(pool *Pool, e *Endpoint) Force { return f.combine(pool, e, nil) }

// Removing returns the controls that keep an endpoint out of answers.
func (f Forces) Removing(pool *Pool, e *Endpoint) (list []*Control) {
	f.combine(pool, e, func(c *Control, overriddenBy string) {
		if overriddenBy == "" && (c.Action == ForceDown || c.Kept() == 0) {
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
func (f Forces) combine(pool *Pool, e *Endpoint, reported func(c *Control, by string)) Force {
	r := Force{Share: 100}
	if len(f.list) == 0 {
		return r
	}
	region := f.s.Region(e.RegionOr(pool))
	forceUp, share := "", "" // IDs of the first force-up, and of the first share that has finished ramping
	for i := range f.list {
		c := f.list[i].Control
		if t := f.list[i].target; t.Kind != "service" && !t.Covers(region, pool, e) {
			continue
		}
		if !c.Acts() {
			r.Near = r.Near || forceUp == ""
			continue
		}
		by := ""
		switch kept := c.Kept(); {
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
			r.GivesWay = c.GiveWay && (r.Drained == "" || r.GivesWay)
			r.Drained = cmp.Or(r.Drained, c.ID)
			if c.Action == Share {
				share = c.ID
			}
		default:
			if kept < r.Share {
				r.Share, r.Shared = kept, c.ID
			}
			if !c.OnItsWay() {
				share = c.ID
			}
		}
		r.Near = r.Near || by == "" && c.OnItsWay()
		if reported != nil {
			reported(c, by)
		}
	}
	if r.Drained != "" {
		r.Share, r.Shared = 100, ""
	}
	return r
}
