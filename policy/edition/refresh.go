package edition

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A selection is a set of services whose flat records may have changed.
type selection struct {
	all      bool
	services []string             // sorted IDs
	pools    map[string]bool      // selects every service that uses one of these pools
	zones    map[policy.Name]bool // selects every service with a name in or below one of these zones
}

// each calls visit for each selected service.
func (c selection) each(s *policy.State, visit func(*policy.Service)) {
	for _, id := range c.services {
		if o := s.Services.Ref(id); o != nil && !c.all {
			visit(&o.Spec)
		}
	}
	if !c.all && len(c.pools)+len(c.zones) == 0 {
		return
	}
	for id, o := range s.Services.Refs {
		if _, listed := slices.BinarySearch(c.services, id); c.all || !listed && c.matches(s, &o.Spec) {
			visit(&o.Spec)
		}
	}
}

// matches reports whether c.zones or c.pools selects svc.
func (c selection) matches(s *policy.State, svc *policy.Service) bool {
	for _, name := range svc.Owners() {
		for ; name != "" && len(c.zones) > 0; name = name.Parent() {
			if c.zones[name] {
				return true
			}
		}
	}
	for pool := range s.PoolsOf(svc) {
		if c.pools[pool] {
			return true
		}
	}
	return false
}

// affectedByConfig selects the services affected by a change to the configuration or to flattened addresses.
func affectedByConfig(was, is *policy.State) selection {
	c := selection{
		all:      was.Templates.Sum() != is.Templates.Sum() || was.Regions.Sum() != is.Regions.Sum(),
		services: is.Services.Touched(was.Services), pools: map[string]bool{},
	}
	for _, pool := range is.Pools.Touched(was.Pools) {
		c.pools[pool] = true
	}
	if was.Zones.Sum() == is.Zones.Sum() && was.Resolutions.Sum() == is.Resolutions.Sum() {
		return c
	}
	for pool, o := range is.Flattening {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.Flattens() && !reflect.DeepEqual(Answers(was, e), Answers(is, e)) {
				c.pools[pool] = true
			}
		}
	}
	return c
}

// affectedByHealth selects the services affected by a change of health or controls.
func affectedByHealth(was, is *policy.State) selection {
	broad := func(s *policy.State) [7]uint64 {
		return [7]uint64{s.Controls.Sum(), s.Monitors.Sum(), s.Providers.Sum(), s.SafetyRules.Sum(), s.Pools.Sum(), s.Regions.Sum(), s.Templates.Sum()}
	}
	if was == nil || broad(was) != broad(is) {
		return selection{all: true}
	}
	// Names that were evaluated between the two states may reflect a drain that has since ended.
	var names []policy.Name
	for _, key := range is.Flats.Touched(was.Flats) {
		names = append(names, policy.NameOfKey(key))
	}
	c := selection{services: slices.Compact(slices.Sorted(maps.Values(is.SteeredBy(names...)))), pools: map[string]bool{}}
	for _, check := range slices.Concat(is.Verdicts.Touched(was.Verdicts), is.Primaries.Touched(was.Primaries)) {
		pool, _, _ := strings.Cut(check, "/")
		c.pools[pool] = true
	}
	c.all = len(c.pools) > 0 && !maps.Equal(health.Domains(was, nil), health.Domains(is, nil))
	return c
}

// eachOutdated calls visit for each name of svc whose entry in State.Flats is wrong. want is the correct entry, or nil
// if there should be none.
func (e *evaluator) eachOutdated(svc *policy.Service, visit func(key string, want *policy.Flat)) {
	for _, name := range svc.Owners() {
		var want *policy.Flat
		if z := e.state.ZoneFor(name); z != nil {
			if edition := e.state.Editions.Ref(z.Name.Key()); edition.Transferred() {
				want = new(e.flat(z.Name, svc, edition.Follows))
			}
		}
		if key := name.Key(); !reflect.DeepEqual(want, e.state.Flats.Ref(key)) {
			visit(key, want)
		}
	}
}

// refresh recomputes the entries of s.Flats for the selected services.
func (c selection) refresh(s *policy.State) {
	e := newEvaluator(s)
	c.each(s, func(svc *policy.Service) {
		e.eachOutdated(svc, func(key string, want *policy.Flat) {
			if want == nil {
				s.Flats.Delete(key)
			} else {
				s.Flats.Set(key, *want)
			}
		})
	})
}

// Stale returns the services whose flat records no longer match their health. checked is nil, or an earlier state whose
// stale services have been refreshed.
func Stale(checked, s *policy.State) (services []string) {
	if s.Flats.Len() == 0 {
		return nil
	}
	e := newEvaluator(s)
	affectedByHealth(checked, s).each(s, func(svc *policy.Service) {
		e.eachOutdated(svc, func(string, *policy.Flat) { services = append(services, svc.ID()) })
	})
	return slices.Compact(services)
}

// Refresh recomputes the flat records of the given services, or of all services. [Settle] then raises the serials.
func Refresh(s *policy.State, services []string, all bool) {
	selection{all: all, services: services}.refresh(s)
}
