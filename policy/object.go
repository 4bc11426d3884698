package policy

import (
	"net/netip"
	"slices"
	"strings"
)

// ObjectKind describes one kind of object in the configuration document. Its methods let documents, changes, the API
// and the client handle objects without knowing their type. They pass objects as pointers, such as *Region or *Pool.
type ObjectKind struct {
	Name    string // "safetyRule": used in changes and refusals
	List    string // "safetyRules": the key of its list in the document
	ID      string // "safety-rule": the part of an object ID before the slash
	Path    string // "safety-rules": used in API routes and by the client
	Text    string // "safety rule": for people
	Feature int    // the feature level that introduced it
	objectOps
}

// ObjectKinds lists every kind of object, in the order in which a document is applied and audited. A new kind needs a
// row here, fields in Config and State, a check in Config.Validate, and a schema in web/openapi.yaml. The type table
// explains the tag and the number.
var ObjectKinds = []ObjectKind{
	typedOps[Region]{
		stateTable: table[Object[Region]]{'r', 3, func(s *State) **Tree[Object[Region]] { return &s.Regions }},
		list:       func(c *Config) *[]Region { return &c.Regions },
		name:       func(o *Region) string { return o.Name },
	}.kind("region", "regions", 1),
	typedOps[Provider]{
		stateTable: table[Object[Provider]]{'V', 21, func(s *State) **Tree[Object[Provider]] { return &s.Providers }},
		list:       func(c *Config) *[]Provider { return &c.Providers },
		name:       func(o *Provider) string { return o.Name },
	}.kind("provider", "providers", FeatureHealth),
	typedOps[Monitor]{
		stateTable: table[Object[Monitor]]{'m', 4, func(s *State) **Tree[Object[Monitor]] { return &s.Monitors }},
		list:       func(c *Config) *[]Monitor { return &c.Monitors },
		name:       func(o *Monitor) string { return o.Name },
	}.kind("monitor", "monitors", 1),
	typedOps[Pool]{
		stateTable: table[Object[Pool]]{'p', 5, func(s *State) **Tree[Object[Pool]] { return &s.Pools }},
		list:       func(c *Config) *[]Pool { return &c.Pools },
		name:       func(o *Pool) string { return o.Name },
	}.kind("pool", "pools", 1),
	typedOps[Template]{
		stateTable: table[Object[Template]]{'T', 19, func(s *State) **Tree[Object[Template]] { return &s.Templates }},
		list:       func(c *Config) *[]Template { return &c.Templates },
		name:       func(o *Template) string { return o.Name },
	}.kind("template", "templates", FeatureSteering),
	typedOps[Service]{
		stateTable: table[Object[Service]]{'s', 6, func(s *State) **Tree[Object[Service]] { return &s.Services }},
		list:       func(c *Config) *[]Service { return &c.Services },
		name:       (*Service).ID,
		canonical:  canonicalDNSName,
	}.kind("service", "services", 1),
	typedOps[SafetyRule]{
		stateTable: table[Object[SafetyRule]]{'f', 7, func(s *State) **Tree[Object[SafetyRule]] { return &s.SafetyRules }},
		list:       func(c *Config) *[]SafetyRule { return &c.SafetyRules },
		name:       func(o *SafetyRule) string { return o.Name },
	}.kind("safety rule", "safety rules", 1),
	typedOps[PlaceOverride]{
		stateTable: table[Object[PlaceOverride]]{'P', 20, func(s *State) **Tree[Object[PlaceOverride]] { return &s.Places }},
		list:       func(c *Config) *[]PlaceOverride { return &c.Places },
		name:       (*PlaceOverride).ID,
		canonical:  canonicalPlaceID,
	}.kind("place", "places", FeatureSteering),
	typedOps[SecondaryZone]{
		stateTable: table[Object[SecondaryZone]]{'M', 46, func(s *State) **Tree[Object[SecondaryZone]] { return &s.SecondaryZones }},
		list:       func(c *Config) *[]SecondaryZone { return &c.SecondaryZones },
		name:       (*SecondaryZone).ID,
		canonical:  canonicalDNSName,
	}.kind("secondary zone", "secondary zones", FeatureZones),
	typedOps[SigningPolicy]{
		stateTable: table[Object[SigningPolicy]]{'B', 44, func(s *State) **Tree[Object[SigningPolicy]] { return &s.SigningPolicies }},
		list:       func(c *Config) *[]SigningPolicy { return &c.SigningPolicies },
		name:       func(o *SigningPolicy) string { return o.Name.String() },
		canonical:  canonicalDNSName,
	}.kind("signing policy", "signing policies", FeatureZones),
	typedOps[ReviewRule]{
		stateTable: table[Object[ReviewRule]]{'a', 28, func(s *State) **Tree[Object[ReviewRule]] { return &s.ReviewRules }},
		list:       func(c *Config) *[]ReviewRule { return &c.ReviewRules },
		name:       func(o *ReviewRule) string { return o.Name },
	}.kind("review rule", "review rules", FeatureReview),
	typedOps[DrillPlan]{
		stateTable: table[Object[DrillPlan]]{'D', 32, func(s *State) **Tree[Object[DrillPlan]] { return &s.DrillPlans }},
		list:       func(c *Config) *[]DrillPlan { return &c.DrillPlans },
		name:       func(o *DrillPlan) string { return o.Name },
	}.kind("drill plan", "drill plans", FeatureDrill),
	typedOps[ZoneTransfer]{
		stateTable: table[Object[ZoneTransfer]]{'Q', 49, func(s *State) **Tree[Object[ZoneTransfer]] { return &s.ZoneTransfers }},
		list:       func(c *Config) *[]ZoneTransfer { return &c.ZoneTransfers },
		name:       func(o *ZoneTransfer) string { return o.Name },
	}.kind("zone transfer", "zone transfers", FeatureZones),
	typedOps[Receiver]{
		stateTable: table[Object[Receiver]]{'w', 26, func(s *State) **Tree[Object[Receiver]] { return &s.Receivers }},
		list:       func(c *Config) *[]Receiver { return &c.Notifications },
		name:       func(o *Receiver) string { return o.Name },
	}.kind("notification", "notifications", FeatureReview),
}

// KindOfObject returns the kind with the given Name or ID.
func KindOfObject(name string) (ObjectKind, bool) {
	i := slices.IndexFunc(ObjectKinds, func(k ObjectKind) bool { return name == k.Name || name == k.ID })
	if i < 0 {
		return ObjectKind{}, false
	}
	return ObjectKinds[i], true
}

// canonicalDNSName returns a DNS name in lower case and without the final dot. It returns an invalid name unchanged.
func canonicalDNSName(name string) string {
	if n, err := ParseName(name); err == nil {
		return n.String()
	}
	return name
}

// canonicalPlaceID returns the canonical spelling of a network or an AS number.
func canonicalPlaceID(name string) string {
	if p, err := netip.ParsePrefix(name); err == nil {
		return p.String()
	}
	return strings.ToUpper(name)
}
