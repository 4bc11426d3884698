package policy

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// SupportedFeatureLevel returns the highest feature level that this version and every member can apply, and the sorted labels of the
// members that support less than this version. It leaves out the edges that are confirmed as stopped.
func (s *State) SupportedFeatureLevel() (level int, behind []string) {
	level = feature.Latest
	for _, m := range s.Members.All {
		if m.Feature < feature.Latest && !s.IsStoppedEdge(m.ID) {
			level = min(level, m.Feature)
			behind = append(behind, m.Node)
		}
	}
	slices.Sort(behind)
	return level, behind
}

// Feature returns the feature level that the document needs, so that no older node silently drops settings that it does
// not know.
func (c *Config) Feature() int {
	level := 1
	for _, k := range ObjectKinds {
		for range k.In(c) {
			level = max(level, k.Feature)
			break
		}
	}

	if slices.ContainsFunc(c.SafetyRules, func(r SafetyRule) bool { return r.usesDrillLevel() }) {
		level = max(level, feature.Drill)
	}
	if slices.ContainsFunc(c.SafetyRules, func(r SafetyRule) bool { return r.CountsHealth() }) {
		level = max(level, feature.Failover)
	}
	if slices.ContainsFunc(c.SafetyRules, func(r SafetyRule) bool { return r.MaxLoad != 0 }) {
		level = max(level, feature.Forecasts)
	}
	if slices.ContainsFunc(c.SafetyRules, func(r SafetyRule) bool { return r.MaxRemoved != 0 }) {
		level = max(level, feature.KeepNames)
	}

	for i := range c.Monitors {
		level = max(level, c.Monitors[i].Feature())
	}
	for i := range c.Notifications {
		level = max(level, c.Notifications[i].Feature())
	}

	if slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.Unconfirmed != "" }) {
		level = max(level, feature.Failover)
	}
	if slices.ContainsFunc(c.DrillPlans, func(p DrillPlan) bool { return p.waitsForTraffic() }) {
		level = max(level, feature.Tail)
	}
	if slices.ContainsFunc(c.DrillPlans, func(p DrillPlan) bool { return hasFloor(p.Steps) }) {
		level = max(level, feature.Evidence)
	}
	if slices.ContainsFunc(c.DrillPlans, func(p DrillPlan) bool { return len(p.OutageTargets()) > 0 }) {
		level = max(level, feature.Outages)
	}
	if c.Geolocation != "" {
		level = max(level, feature.Subdivisions)
	}
	if c.NamesOwners() {
		level = max(level, feature.Owners)
	}
	if slices.ContainsFunc(c.Services, func(s Service) bool { return s.Inside != nil }) {
		level = max(level, feature.Inside)
	}
	if slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.usesRemoveAfter() }) {
		level = max(level, feature.Endpoints)
	}
	if c.usesResponsive() {
		level = max(level, feature.Responsive)
	}
	if c.usesRolesLevel() {
		level = max(level, feature.Roles)
	}
	if level < feature.Health && c.usesHealthLevel() {
		level = feature.Health
	}
	if level < feature.Steering && c.usesSteeringLevel() {
		level = feature.Steering
	}

	return level
}

// usesResponsive reports whether any lastResort of a service or template is [ResortResponsive].
func (c *Config) usesResponsive() bool {
	for i := range c.Services {
		s := &c.Services[i]
		if s.Steer.usesResponsive() || s.LastResort.usesResponsive() {
			return true
		}
		if s.Inside != nil && (s.Inside.Steer.usesResponsive() || s.Inside.LastResort.usesResponsive()) {
			return true
		}
	}
	return slices.ContainsFunc(c.Templates, func(t Template) bool { return t.Steer.usesResponsive() })
}

func (r *LastResort) usesResponsive() bool {
	return r != nil && (r.Mode == ResortResponsive || r.Steering.usesResponsive())
}

func (s *Steering) usesResponsive() bool {
	_, children := s.Kind()
	return s.LastResort.usesResponsive() || slices.ContainsFunc(children, func(b Branch) bool { return b.usesResponsive() })
}

// usesHealthLevel reports whether a region or pool has a setting that needs feature.Health.
func (c *Config) usesHealthLevel() bool {
	for i := range c.Regions {
		if c.Regions[i].DownWhen != nil {
			return true
		}
	}

	if slices.ContainsFunc(c.Regions, func(r Region) bool { return r.Continent != "" }) {
		return true
	}

	for i := range c.Pools {
		o := &c.Pools[i]
		if o.Monitors != nil || o.MinAvailable.Share != 0 || o.PanicThreshold != 0 ||
			slices.ContainsFunc(o.Endpoints, func(e Endpoint) bool { return e.Monitor != "" || e.Monitors != nil }) {
			return true
		}
	}
	return false
}

// usesSteeringLevel reports whether the document has a setting that needs feature.Steering.
func (c *Config) usesSteeringLevel() bool {
	for i := range c.Regions {
		if c.Regions[i].Capacity != nil {
			return true
		}
	}

	for i := range c.Pools {
		if c.Pools[i].Capacity != nil {
			return true
		}
	}

	for i := range c.Services {
		s := &c.Services[i]
		if !s.FixedTTL() || s.Sticky != nil || s.Answers != 0 || s.LastResort.usesSteeringLevel() || s.Steer.usesSteeringLevel() {
			return true
		}
	}
	return false
}

// usesSteeringLevel reports whether r needs the steering feature level, as any last resort but [ResortAll] does.
func (r *LastResort) usesSteeringLevel() bool { return r != nil && r.Mode != ResortAll }

// usesSteeringLevel reports whether the tree has a template, latency or geo branch or a last resort, which need the
// steering feature level.
func (s *Steering) usesSteeringLevel() bool {
	if s.Template != "" || s.Latency != nil || s.Geo != nil || s.LastResort != nil {
		return true
	}

	_, children := s.Kind()
	for i := range children {
		if children[i].usesSteeringLevel() {
			return true
		}
	}
	return false
}

// usesRolesLevel reports whether a service, template or pool has a setting for database roles, which needs
// feature.Roles.
func (c *Config) usesRolesLevel() bool {
	return slices.ContainsFunc(c.Services, func(s Service) bool {
		return s.Steer.usesRolesLevel() || (s.LastResort != nil && s.LastResort.usesRolesLevel())
	}) ||
		slices.ContainsFunc(c.Templates, func(t Template) bool { return t.Steer.usesRolesLevel() }) ||
		slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.OnDrain != "" || o.Switchover != nil })
}

// usesRolesLevel reports whether any branch or last resort selects a database role, which needs the roles feature
// level.
func (s *Steering) usesRolesLevel() bool {
	if s.Role != "" || (s.LastResort != nil && s.LastResort.usesRolesLevel()) {
		return true
	}

	_, children := s.Kind()
	for i := range children {
		if children[i].usesRolesLevel() {
			return true
		}
	}
	return false
}

// usesDrillLevel reports whether the rule has a setting that needs feature.Drill.
func (r *SafetyRule) usesDrillLevel() bool {
	return r.Overall || r.AtMost != nil || len(r.NeverTogether) > 0 || r.Gate != "" || r.TwoPeople || r.MinBetween != 0 || len(r.Freeze) > 0 ||
		len(r.Targets) > 0 || slices.Contains(r.AppliesTo, ForAutomation) || (r.AtLeast != nil && (r.AtLeast.Providers != 0 || r.AtLeast.Capacity != 0))
}
