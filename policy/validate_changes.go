package policy

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// ValidSince validates the configuration incrementally, assuming that the one in before was valid. It checks little
// more than the new and changed pools and services, and returns those, sorted. If ok is false, the caller must run
// Config.Validate, which decides and reports the problems.
func (s *State) ValidSince(before *State) (part *Config, ok bool) {
	c := new(Config) // the objects that pools and services refer to
	for _, k := range ObjectKinds {
		if k.Name != "service" && k.Name != "pool" && len(k.Touched(before, s)) > 0 {
			return nil, false
		}
		if k.Name == "region" || k.Name == "monitor" || k.Name == "template" {
			k.copyToConfig(s, c)
		}
	}

	t := &treeValidator{c: c, p: new(apierr.Problems), pools: map[string]int{}, sizes: map[string]treeSize{}, onPath: map[string]int{}, validLists: map[branchListKey]bool{}}
	t.monitors = validate.UniqueNames(t.p, "", c.Monitors, func(m monitor.Monitor) string { return m.Name }, apierr.CheckLabel)
	t.templates = validate.UniqueNames(t.p, "", c.Templates, func(o Template) string { return o.Name }, apierr.CheckLabel)

	part = new(Config)
	if part.Pools, ok = t.validateChangedPools(before, s); ok {
		part.Services, ok = t.validateChangedServices(before, s)
	}

	part.validateOwners(t.p)
	return part, ok && len(*t.p) == 0
}

// validateChangedPools validates and returns the pools that differ between two states. ok is false if a change needs
// the full validation.
func (v *treeValidator) validateChangedPools(before, s *State) (pools []Pool, ok bool) {
	regions := validate.UniqueNames(v.p, "", v.c.Regions, func(r Region) string { return r.Name }, apierr.CheckLabel)
	names := s.Pools.Touched(before.Pools)
	pools = make([]Pool, 0, len(names))
	hosts := map[string]bool{} // hosts whose probes have changed
	for _, name := range names {
		is := s.Pools.Ref(name)
		if is == nil || apierr.CheckLabel(name) != nil {
			return nil, false
		}

		is.Spec.validate("", regions, v.monitors, v.c.Regions, v.c.Monitors, v.p)
		var had []hostProbe
		if was := before.Pools.Ref(name); was != nil {
			if v.poolTraits(&is.Spec)&^v.poolTraits(&was.Spec) != 0 || (!is.Spec.keepsTargetsOf(&was.Spec) && s.refersToTargets()) {
				return nil, false
			}
			had = v.c.probesOf(&was.Spec, v.monitors)
		}

		if has := v.c.probesOf(&is.Spec, v.monitors); !slices.Equal(had, has) {
			for _, p := range slices.Concat(had, has) {
				hosts[p.host] = true
			}
		}
		pools = append(pools, is.Spec)
	}

	if len(hosts) > 0 {
		probing := Config{Monitors: v.c.Monitors, Pools: s.poolsProbing(hosts)}
		probing.validateProbeRates(v.monitors, v.p)
	}
	return pools, true
}

// poolTraits returns a bit for each property of a pool that can invalidate a service or template that uses it, or make
// the service clash with its zone. A change that sets no new bit cannot break them.
func (v *treeValidator) poolTraits(pool *Pool) (bits uint64) {
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		has := []bool{e.IsCNAME(), e.Flattens(), !v.detectsRole(monitor.RolePrimary, pool, e), !v.detectsRole(monitor.RoleReplica, pool, e)}
		for k := range AnswerKinds {
			has = append(has, e.Has(k))
		}

		for bit, set := range has {
			if set {
				bits |= 1 << bit
			}
		}
	}

	return bits
}

// keepsTargetsOf reports whether every endpoint of an earlier version of the pool is still in all the targets that it
// was in.
func (o *Pool) keepsTargetsOf(was *Pool) bool {
	byName := make(map[string]*Endpoint, len(o.Endpoints))
	for i := range o.Endpoints {
		byName[o.Endpoints[i].Name] = &o.Endpoints[i]
	}

	for _, old := range was.Endpoints {
		if e := byName[old.Name]; e == nil || e.RegionOr(o) != old.RegionOr(was) || e.AZ != old.AZ || !maps.Equal(e.Labels, old.Labels) {
			return false
		}
	}
	return true
}

// refersToTargets reports whether the configuration may refer to a target, which must then contain an endpoint.
func (s *State) refersToTargets() bool {
	for _, o := range s.SafetyRules.Refs {
		if len(o.Spec.Targets)+len(o.Spec.NeverTogether) > 0 {
			return true
		}
	}
	return s.DrillPlans.Len() > 0
}

// validateChangedServices validates and returns the services that differ between two states. ok is false if a change
// needs the full validation.
func (v *treeValidator) validateChangedServices(before, s *State) (services []Service, ok bool) {
	ids := s.Services.Touched(before.Services)
	services = make([]Service, 0, len(ids))
	var added []dnszone.Name
	var last SteeringID
	for _, id := range ids {
		was, is := before.Services.Ref(id), s.Services.Ref(id)
		switch {
		case is == nil && was != nil && !slices.ContainsFunc(was.Spec.Owners(), s.refersToService):
			continue
		case is == nil || (was != nil && !slices.Equal(was.Spec.Owners(), is.Spec.Owners())):
			return nil, false
		case was == nil:
			added = append(added, is.Spec.Owners()...)
		}

		if steering := is.Spec.SteeringID(); steering != last {
			last = steering
			v.loadPoolsOf(s, &is.Spec)
		}

		v.validateService("", &is.Spec)
		v.validateCNAMEs("", &is.Spec)
		services = append(services, is.Spec)
	}

	slices.Sort(added)
	return services, len(added) == 0 || (len(before.SteeredBy(added...)) == 0 && len(slices.Compact(added)) == len(added))
}

// loadPoolsOf replaces the validator's pools with those that a service uses.
func (v *treeValidator) loadPoolsOf(s *State, svc *Service) {
	clear(v.pools)
	v.c.Pools = v.c.Pools[:0]
	for name := range s.PoolsOf(svc) {
		if _, exists := v.pools[name]; exists {
			continue
		}
		if o := s.Pools.Ref(name); o != nil {
			v.pools[name] = len(v.c.Pools)
			v.c.Pools = append(v.c.Pools, o.Spec)
		}
	}
	v.aliases = anyAlias(v.c.Pools)
}

// refersToService reports whether a safety rule or a receiver refers to a steered name.
func (s *State) refersToService(name dnszone.Name) bool {
	for _, o := range s.SafetyRules.Refs {
		if o.Spec.Service == name {
			return true
		}
	}

	for _, o := range s.Receivers.Refs {
		if o.Spec.Route != nil && slices.Contains(o.Spec.Route.Services, name) {
			return true
		}
	}
	return false
}

// ConfigSum returns a hash of the state's configuration objects.
func (s *State) ConfigSum() (sum uint64) {
	for _, k := range ObjectKinds {
		sum += k.table().sum(s)
	}
	return sum
}
