package policy

import "slices"

// Rivals describes the endpoints that a control covers, and the other controls that it competes with on them.
type Rivals struct {
	Count        int       // number of endpoints covered
	Endpoints    []Covered // at most MaxCovered of them
	Overrides    []string  // IDs of the controls that this one overrides on some endpoint
	OverriddenBy []string
}

// MaxCovered is the maximum number of endpoints listed for one control.
const MaxCovered = 100

// Covered is an endpoint that a control covers.
type Covered struct {
	Endpoint     string
	Measured     Status
	OverriddenBy string // ID of the control that takes precedence, or ""
}

// Rivals returns the coverage and overlaps of every control, by ID. For an inactive control, it lists the endpoints
// that the control would cover.
func (s *State) Rivals() map[string]Rivals {
	found := map[string]*Rivals{}
	own := map[string]bool{} // services that a control targets directly
	for id, c := range s.Controls.All {
		found[id] = &Rivals{}
		t, err := ParseTarget(c.Target)
		if err != nil {
			continue
		}
		if t.Kind == "service" {
			own[t.Name] = true
		}
		if !c.Acts() {
			for pool, e := range s.Covered(t) {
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
	list := make(map[string]Rivals, len(found))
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
func (s *State) collectOverlaps(found map[string]*Rivals, service string, used map[string]bool) {
	f := s.Forces(service)
	for name, o := range s.Pools.Refs {
		if used != nil && !used[name] {
			continue
		}
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			f.combine(&o.Spec, e, func(c *Control, by string) {
				r := found[c.ID]
				if t, _ := ParseTarget(c.Target); (t.Kind == "service") == (service != "") { // the other controls were counted in the pass without a service
					r.addEndpoint(s, &o.Spec, e, by)
				}
				if other := found[by]; other != nil {
					r.OverriddenBy, other.Overrides = append(r.OverriddenBy, by), append(other.Overrides, c.ID)
				}
			})
		}
	}
}

// addEndpoint counts a covered endpoint, and lists it unless the list is full.
func (r *Rivals) addEndpoint(s *State, pool *Pool, e *Endpoint, by string) {
	if r.Count++; r.Count <= MaxCovered {
		r.Endpoints = append(r.Endpoints, Covered{EndpointID(pool.Name, e.Name), s.Health(pool, e, nil).Status, by})
	}
}
