package policy

import "slices"

// The feature levels. Each node announces the highest level that it can apply. A change that needs a level is held back
// until every member supports it and the leader has raised the level in force.
const (
	FeatureCookies  = 2  // State may hold cookie keys
	FeatureSteering = 3  // State may hold measured latencies and loads, and every kind of branch
	FeatureHealth   = 4  // every kind of monitor, composed health, failure domains, planned drains
	FeatureAccess   = 5  // tokens with roles
	FeatureReview   = 6  // audit and revisions, users and scopes, drafts, notifications
	FeatureDrill    = 7  // every kind of control, ramps, every kind of safety rule, switches, drills and reports
	FeatureRestore  = 8  // absent agents, and restoring backups
	FeatureRoles    = 9  // database roles, and resolving external host names
	FeatureZones    = 10 // DNSSEC, zone transfers, dynamic updates and shared certificates
	FeatureGuards   = 11 // DNSSEC heeds canaries and delegations; rollovers can be drafted or interrupted

	// Level 12 has a name for each of its subjects.
	FeatureCodes    = 12 // the state hash covers decisions and reason codes, not their wording
	FeatureGrants   = 12 // using a secret or hiding a service needs permission
	FeatureFailover = 12 // new settings for monitors, pools and drains
)

// FeatureLevel is the highest level that this version can apply. A new cluster starts at level 1.
const FeatureLevel = FeatureCodes

// Able returns the highest feature level that this version and every member can apply, and the sorted labels of the
// members that support less than this version.
func (s *State) Able() (level int, behind []string) {
	level = FeatureLevel
	for _, m := range s.Members.All {
		if m.Feature < FeatureLevel {
			level = min(level, m.Feature)
			behind = append(behind, m.Node)
		}
	}
	slices.Sort(behind)
	return level, behind
}

// FeatureStatus is the API's view of the feature level in force and of its next raise.
type FeatureStatus struct {
	Level    int       `json:"level"`
	Able     int       `json:"able"`               // the highest level that every member can apply
	Behind   []string  `json:"behind,omitempty"`   // members that support less than the responding node
	RaisedIn *Duration `json:"raisedIn,omitempty"` // time until the leader raises Level to Able; nil if it will not, or if unknown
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
		level = max(level, FeatureDrill)
	}
	if slices.ContainsFunc(c.SafetyRules, func(r SafetyRule) bool { return r.CountsHealth() }) {
		level = max(level, FeatureFailover)
	}
	for i := range c.Monitors {
		level = max(level, c.Monitors[i].Feature())
	}
	if slices.ContainsFunc(c.Notifications, Receiver.routesDNSSEC) {
		level = max(level, FeatureZones)
	}
	if slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.Unconfirmed != "" }) {
		level = max(level, FeatureFailover)
	}
	if c.usesRolesLevel() {
		level = max(level, FeatureRoles)
	}
	if level < FeatureHealth && c.usesHealthLevel() {
		level = FeatureHealth
	}
	if level < FeatureSteering && c.usesSteeringLevel() {
		level = FeatureSteering
	}
	return level
}

// usesHealthLevel reports whether a region or pool has a setting that needs FeatureHealth.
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
