package policy

import "slices"

// Targets returns the control's target, followed by those in Also.
func (c *Control) Targets() []string { return append([]string{c.Target}, c.Also...) }

// Selection returns the parsed target of the control, which also covers the endpoints in Also. It returns the zero Target,
// which covers nothing, if the target is invalid.
func (c *Control) Selection() Target {
	t, err := ParseTarget(c.Target)
	if err != nil {
		return Target{}
	}

	if len(c.Also) > 0 {
		t.also = new(c.Also)
	}
	return t
}

// alsoCovers reports whether an endpoint is in one of the further targets of a control's selection.
func (t Target) alsoCovers(region *Region, pool *Pool, e *Endpoint) bool {
	return t.also != nil && slices.ContainsFunc(TargetsOf(region, pool, e), func(id string) bool {
		_, found := slices.BinarySearch(*t.also, id)
		return found
	})
}

// TargetsOf returns the targets that cover an endpoint, apart from addresses and services. region is its region, or nil.
func TargetsOf(region *Region, pool *Pool, e *Endpoint) []string {
	list := []string{EndpointID(pool.Name, e.Name), "pool/" + pool.Name}
	if region != nil {
		list = append(list, "region/"+region.Name)
	}
	if region != nil && region.Provider != "" {
		list = append(list, "provider/"+region.Provider)
	}
	if region != nil && e.AZ != "" {
		list = append(list, "az/"+region.Name+"/"+e.AZ)
	}

	labels := len(list)
	for key, value := range e.Labels {
		list = append(list, "label/"+key+"="+value)
	}
	slices.Sort(list[labels:])
	return list
}

// ObjectsInControl is like [State.ObjectsInTarget] for all the targets of a control.
func (s *State) ObjectsInControl(c *Control) (list []string) {
	for _, target := range c.Targets() {
		list = append(list, s.ObjectsInTarget(target)...)
	}
	return list
}
