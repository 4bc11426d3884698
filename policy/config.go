package policy

// Config is the replicated configuration document. Zones are stored separately.
type Config struct {
	Regions     []Region     `json:"regions,omitempty"`
	Providers   []Provider   `json:"providers,omitempty"`
	Monitors    []Monitor    `json:"monitors,omitempty"`
	Pools       []Pool       `json:"pools,omitempty"`
	Templates   []Template   `json:"templates,omitempty"`
	Services    []Service    `json:"services,omitempty"`
	SafetyRules []SafetyRule `json:"safetyRules,omitempty"`
	// ReviewRules select the changes that need approval by others.
	ReviewRules []ReviewRule `json:"reviewRules,omitempty"`
	// Places override the geolocation data for some networks.
	Places []PlaceOverride `json:"places,omitempty"`
	// SecondaryZones are transferred from other nameservers.
	SecondaryZones []SecondaryZone `json:"secondaryZones,omitempty"`
	// SigningPolicies select the zones that are signed with DNSSEC, and their settings.
	SigningPolicies []SigningPolicy `json:"signingPolicies,omitempty"`
	// DrillPlans are the drills that may be run.
	DrillPlans []DrillPlan `json:"drillPlans,omitempty"`
	// ZoneTransfers let other nameservers transfer zones.
	ZoneTransfers []ZoneTransfer `json:"zoneTransfers,omitempty"`
	// Notifications are the receivers of alerts and events.
	Notifications []Receiver `json:"notifications,omitempty"`
}

// Region is a failure domain with a place, a provider and availability zones.
type Region struct {
	Name      string    `json:"name"`
	Place     *Place    `json:"place,omitempty"`
	Provider  string    `json:"provider,omitempty"`
	Continent string    `json:"continent,omitempty"` // for quorums that span continents: AF, AN, AS, EU, NA, OC or SA
	AZs       []string  `json:"azs,omitempty"`
	Capacity  *Capacity `json:"capacity,omitempty"`
	DownWhen  *DownWhen `json:"downWhen,omitempty"`
}
