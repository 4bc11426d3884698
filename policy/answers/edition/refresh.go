package edition

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
)

// A selection is a set of services whose flat records may have changed.
type selection struct {
	all      bool
	services []string              // sorted IDs
	pools    map[string]bool       // selects every service that uses one of these pools
	zones    map[dnszone.Name]bool // selects every service with a name in or below one of these zones
}

// each calls visit for each selected service.
func (sel selection) each(s *policy.State, visit func(*policy.Service)) {
	for _, id := range sel.services {
		if o := s.Services.Ref(id); o != nil && !sel.all {
			visit(&o.Spec)
		}
	}

	if !sel.all && len(sel.pools)+len(sel.zones) == 0 {
		return
	}

	for id, o := range s.Services.Refs {
		if _, listed := slices.BinarySearch(sel.services, id); sel.all || (!listed && sel.matches(s, &o.Spec)) {
			visit(&o.Spec)
		}
	}
}

// matches reports whether sel.zones or sel.pools selects svc.
func (sel selection) matches(s *policy.State, svc *policy.Service) bool {
	for _, name := range svc.Owners() {
		for ; name != "" && len(sel.zones) > 0; name = name.Parent() {
			if sel.zones[name] {
				return true
			}
		}
	}

	for pool := range s.PoolsOf(svc) {
		if sel.pools[pool] {
			return true
		}
	}
	return false
}

// affectedByConfig selects the services affected by a change to the configuration or to flattened addresses.
func affectedByConfig(oldState, newState *policy.State) selection {
	c := selection{
		all:      oldState.Templates.Sum() != newState.Templates.Sum() || oldState.Regions.Sum() != newState.Regions.Sum(),
		services: newState.Services.Touched(oldState.Services), pools: map[string]bool{},
	}
	for _, pool := range newState.Pools.Touched(oldState.Pools) {
		c.pools[pool] = true
	}

	if oldState.Zones.Sum() == newState.Zones.Sum() && oldState.Resolutions.Sum() == newState.Resolutions.Sum() {
		return c
	}

	for pool, o := range newState.FlatteningPools {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.Flattens() && !reflect.DeepEqual(Answers(oldState, e), Answers(newState, e)) {
				c.pools[pool] = true
			}
		}
	}
	return c
}

// affectedByHealth selects the services affected by a change of health or controls.
func affectedByHealth(oldState, newState *policy.State) selection {
	broad := func(s *policy.State) [7]uint64 {
		return [7]uint64{s.Controls.Sum(), s.Monitors.Sum(), s.Providers.Sum(), s.SafetyRules.Sum(), s.Pools.Sum(), s.Regions.Sum(), s.Templates.Sum()}
	}
	if oldState == nil || broad(oldState) != broad(newState) {
		return selection{all: true}
	}

	// Names that were evaluated between the two states may reflect a drain that has since ended.
	var names []dnszone.Name
	for _, key := range newState.Flats.Touched(oldState.Flats) {
		names = append(names, dnszone.NameOfKey(key))
	}

	c := selection{services: slices.Compact(slices.Sorted(maps.Values(newState.SteeredBy(names...)))), pools: map[string]bool{}}
	for _, check := range slices.Concat(newState.Verdicts.Touched(oldState.Verdicts), newState.Primaries.Touched(oldState.Primaries)) {
		pool, _, _ := strings.Cut(check, "/")
		c.pools[pool] = true
	}

	c.all = !health.SameDomains(health.DownDomains(oldState, nil), health.DownDomains(newState, nil))
	return c
}

// eachOutdated calls visit for each name of svc whose entry in State.Flats is wrong. want is the correct entry, or nil
// if there should be none.
func (e *evaluator) eachOutdated(svc *policy.Service, visit func(key string, want *policy.TransferRRsets)) {
	for _, name := range svc.Owners() {
		var want *policy.TransferRRsets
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
func (sel selection) refresh(s *policy.State) {
	e := newEvaluator(s)
	sel.each(s, func(svc *policy.Service) {
		e.eachOutdated(svc, func(key string, want *policy.TransferRRsets) {
			if want == nil {
				s.Flats.Delete(key)
			} else {
				s.Flats.Set(key, *want)
			}
		})
	})
}

// StaleServices returns the services whose flat records no longer match their health. checked is nil, or an earlier state whose
// stale services have been refreshed.
func StaleServices(checked, s *policy.State) (services []string) {
	if s.Flats.Len() == 0 {
		return nil
	}
	e := newEvaluator(s)
	affectedByHealth(checked, s).each(s, func(svc *policy.Service) {
		e.eachOutdated(svc, func(string, *policy.TransferRRsets) { services = append(services, svc.ID()) })
	})
	return slices.Compact(services)
}

// Refresh recomputes the flat records of the given services, or of all services. [UpdateSerials] then raises the serials.
func Refresh(s *policy.State, services []string, all bool) {
	selection{all: all, services: services}.refresh(s)
}
