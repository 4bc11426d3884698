package policy

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/validate"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// Config is the replicated configuration document. Zones are stored separately.
type Config struct {
	Regions     []Region          `json:"regions,omitempty"`
	Providers   []Provider        `json:"providers,omitempty"`
	Monitors    []monitor.Monitor `json:"monitors,omitempty"`
	Pools       []Pool            `json:"pools,omitempty"`
	Templates   []Template        `json:"templates,omitempty"`
	Services    []Service         `json:"services,omitempty"`
	SafetyRules []SafetyRule      `json:"safetyRules,omitempty"`
	// ReviewRules select the changes that need approval by others.
	ReviewRules []ReviewRule `json:"reviewRules,omitempty"`
	// Places override the geolocation data for some networks.
	Places []location.Override `json:"places,omitempty"`
	// SecondaryZones are transferred from other nameservers.
	SecondaryZones []SecondaryZone `json:"secondaryZones,omitempty"`
	// SigningPolicies select the zones that are signed with DNSSEC, and their settings.
	SigningPolicies []zonesign.Policy `json:"signingPolicies,omitempty"`
	// DrillPlans are the drills that may be run.
	DrillPlans []DrillPlan `json:"drillPlans,omitempty"`
	// ZoneTransfers let other nameservers transfer zones.
	ZoneTransfers []ZoneTransfer `json:"zoneTransfers,omitempty"`
	// Notifications are the receivers of alerts and events.
	Notifications []notification.Receiver `json:"notifications,omitempty"`
	// Geolocation switches the built-in data to [GeolocationCountries] or [GeolocationSubdivisions]. "" leaves it as it
	// is. [State.Config] omits it, so that a copy of one cluster's document never switches another.
	Geolocation string `json:"geolocation,omitempty"`
}

// Limits on the configuration, so that no document can overload the compiler or the probes (S-10).
const (
	MaxDepth     = 16  // of a steering tree
	MaxChildren  = 64  // of one branch
	MaxEndpoints = 256 // per pool; each is a variant of one distribution
	MaxWeight    = 1_000_000
	MaxRecords   = 32   // per endpoint and type
	MaxBranches  = 4096 // per steering tree, with its templates expanded
	MaxAnswers   = 64   // endpoints in one answer
	MaxMatches   = 4096 // entries of one match
)

// Validate checks each object of the document, and that the objects it refers to exist. The error lists up to
// apierr.MaxProblems mistakes, each with its JSON pointer.
func (c *Config) Validate() error { return c.ValidateAt(feature.Latest) }

// ValidateAt is like Validate, but applies the rules of a feature level.
func (c *Config) ValidateAt(level int) error {
	var p apierr.Problems
	if level < feature.Codes { // the stored refusal depends on the whole list
		c.validate(level, &p)
	} else {
		p = apierr.Collect(func(p *apierr.Problems) { c.validate(level, p) })
	}
	return p.Err("the configuration is not valid")
}

// ValidateWithoutSyntax is like ValidateAt, but accepts all regular expressions, URLs and cron schedules.
func (c *Config) ValidateWithoutSyntax(level int) error {
	return apierr.CollectWithoutSyntax(func(p *apierr.Problems) { c.validate(level, p) }).Err("the configuration is not valid")
}

// validate adds to p the problems of all objects in the document, and of the references between them.
func (c *Config) validate(level int, p *apierr.Problems) {
	regions := validate.UniqueNames(p, "/regions", c.Regions, func(r Region) string { return r.Name }, apierr.CheckLabel)
	monitors := validate.UniqueNames(p, "/monitors", c.Monitors, func(m monitor.Monitor) string { return m.Name }, apierr.CheckLabel)
	pools := validate.UniqueNames(p, "/pools", c.Pools, func(o Pool) string { return o.Name }, apierr.CheckLabel)
	validate.UniqueNames(p, "/safetyRules", c.SafetyRules, func(r SafetyRule) string { return r.Name }, apierr.CheckLabel)
	for i := range c.Regions {
		c.Regions[i].validate(fmt.Sprintf("/regions/%d", i), p)
	}

	validate.UniqueNames(p, "/providers", c.Providers, func(o Provider) string { return o.Name }, apierr.CheckLabel)
	for i := range c.Providers {
		c.Providers[i].validate(fmt.Sprintf("/providers/%d", i), c.Regions, p)
	}
	for i := range c.Monitors {
		at := fmt.Sprintf("/monitors/%d", i)
		c.Monitors[i].Validate(at, p)
		if level < feature.UserAgents {
			c.Monitors[i].RejectUserAgent(at, p)
		}
	}

	for i := range c.Pools {
		c.Pools[i].validate(fmt.Sprintf("/pools/%d", i), regions, monitors, c.Regions, c.Monitors, p)
	}

	c.validateProbeRates(monitors, p)
	owners := map[dnszone.Name]string{}
	trees := newTreeValidator(c, pools, monitors, p)
	for i := range c.Services {
		at := fmt.Sprintf("/services/%d", i)
		s := &c.Services[i]
		trees.validateService(at, s)
		trees.validateCNAMEs(at, s)

		for _, n := range s.Owners() {
			if other, ok := owners[n]; ok {
				p.Add(at, "%s is steered twice: by %s and by service %s; a DNS name can belong to only one service", n, other, s.ID())
			}
			owners[n] = "service " + s.ID()
		}
	}

	if n := len(c.SafetyRules); n > MaxSafetyRules {
		p.Add("/safetyRules", "there are %d safety rules; the limit is %d", n, MaxSafetyRules)
	}

	for i := range c.SafetyRules {
		c.SafetyRules[i].validate(fmt.Sprintf("/safetyRules/%d", i), c, owners, p)
	}

	validate.UniqueNames(p, "/places", c.Places, func(o location.Override) string { return o.ID() }, func(string) error { return nil })
	for i := range c.Places {
		c.Places[i].Validate(fmt.Sprintf("/places/%d", i), p)
	}

	c.validateGeolocation(p)
	c.validateTransfers(p)
	c.validateSecondaryZones(p)
	c.validateSigning(p)
	validate.UniqueNames(p, "/notifications", c.Notifications, func(r notification.Receiver) string { return r.Name }, apierr.CheckLabel)
	if n := len(c.Notifications); n > notification.MaxReceivers {
		p.Add("/notifications", `there are %d receivers under "notifications"; the limit is %d`, n, notification.MaxReceivers)
	}

	validate.UniqueNames(p, "/reviewRules", c.ReviewRules, func(r ReviewRule) string { return r.Name }, apierr.CheckLabel)
	if n := len(c.ReviewRules); n > MaxReviewRules {
		p.Add("/reviewRules", "there are %d review rules; the limit is %d", n, MaxReviewRules)
	}

	for i := range c.ReviewRules {
		c.ReviewRules[i].validate(level, p, fmt.Sprintf("/reviewRules/%d", i))
	}

	for i := range c.Notifications {
		c.Notifications[i].ValidateAt(level, fmt.Sprintf("/notifications/%d", i), regions, owners, p)
	}

	c.validateDrills(p)
	c.validateOwners(p)
}

// ValidSyntax reports whether Validate would find no syntax problem. c may be part of a configuration.
func (c *Config) ValidSyntax() bool {
	var parts []Config // one object each, so that other problems cannot crowd these out
	for i := range c.Monitors {
		parts = append(parts, Config{Monitors: c.Monitors[i : i+1]})
	}
	for i := range c.Notifications {
		parts = append(parts, Config{Notifications: c.Notifications[i : i+1]})
	}

	for i := range c.DrillPlans {
		parts = append(parts, Config{DrillPlans: c.DrillPlans[i : i+1]})
	}

	for i := range c.Pools {
		if w := c.Pools[i].Switchover; w != nil && w.Webhook != nil && notification.CheckReceiverURL(w.Webhook.URL) != nil {
			return false
		}
	}
	return !slices.ContainsFunc(parts, func(part Config) bool { return len(apierr.SyntaxProblems(part.Validate())) > 0 })
}

func (c *Config) validateSigning(p *apierr.Problems) {
	validate.UniqueNames(p, "/signingPolicies", c.SigningPolicies, func(s zonesign.Policy) string { return s.Name.String() }, func(string) error { return nil })
	for i := range c.SigningPolicies {
		c.SigningPolicies[i].Validate(fmt.Sprintf("/signingPolicies/%d", i), p)
	}
}
