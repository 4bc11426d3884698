package policy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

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

// jsonOf returns the JSON encoding of v, which must be encodable.
func jsonOf(v any) string {
	b, _ := json.Marshal(v) // plain structs always encode
	return string(b)
}

// Validate checks each object of the document, and that the objects it refers to exist. The error lists up to
// MaxProblems mistakes, each with its JSON pointer.
func (c *Config) Validate() error { return c.ValidateAt(FeatureLevel) }

// ValidateAt is like Validate, but applies the rules of a feature level.
func (c *Config) ValidateAt(level int) error {
	var p Problems
	if level < FeatureCodes { // the stored refusal depends on the whole list
		c.validate(level, &p)
	} else {
		p = Collect(func(p *Problems) { c.validate(level, p) })
	}
	return p.Err("the configuration is not valid")
}

func (c *Config) validate(level int, p *Problems) {
	regions := index(p, "/regions", c.Regions, func(r Region) string { return r.Name }, CheckLabel)
	monitors := index(p, "/monitors", c.Monitors, func(m Monitor) string { return m.Name }, CheckLabel)
	pools := index(p, "/pools", c.Pools, func(o Pool) string { return o.Name }, CheckLabel)
	index(p, "/safetyRules", c.SafetyRules, func(r SafetyRule) string { return r.Name }, CheckLabel)
	for i := range c.Regions {
		c.Regions[i].validate(fmt.Sprintf("/regions/%d", i), p)
	}
	index(p, "/providers", c.Providers, func(o Provider) string { return o.Name }, CheckLabel)
	for i := range c.Providers {
		c.Providers[i].validate(fmt.Sprintf("/providers/%d", i), c.Regions, p)
	}
	for i := range c.Monitors {
		c.Monitors[i].Validate(fmt.Sprintf("/monitors/%d", i), p)
	}
	for i := range c.Pools {
		c.Pools[i].validate(fmt.Sprintf("/pools/%d", i), regions, monitors, c.Regions, c.Monitors, p)
	}
	c.validateProbeRates(monitors, p)
	owners := map[Name]string{}
	trees := newTreeValidator(c, pools, monitors, p)
	for i := range c.Services {
		at := fmt.Sprintf("/services/%d", i)
		s := &c.Services[i]
		trees.validateService(at, s)
		trees.validateCNAMEs(at, s)
		for _, n := range s.Owners() {
			if other, ok := owners[n]; ok {
				p.Add(at, "%s is steered twice: by %s and by service %s", n, other, s.ID())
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
	index(p, "/places", c.Places, func(o PlaceOverride) string { return o.ID() }, func(string) error { return nil })
	for i := range c.Places {
		c.Places[i].validate(fmt.Sprintf("/places/%d", i), p)
	}
	c.validateTransfers(p)
	c.validateSecondaryZones(p)
	c.validateSigning(p)
	index(p, "/notifications", c.Notifications, func(r Receiver) string { return r.Name }, CheckLabel)
	if n := len(c.Notifications); n > MaxReceivers {
		p.Add("/notifications", "there are %d receivers; the limit is %d", n, MaxReceivers)
	}
	index(p, "/reviewRules", c.ReviewRules, func(r ReviewRule) string { return r.Name }, CheckLabel)
	if n := len(c.ReviewRules); n > MaxReviewRules {
		p.Add("/reviewRules", "there are %d review rules; the limit is %d", n, MaxReviewRules)
	}
	for i := range c.ReviewRules {
		c.ReviewRules[i].validate(level, p, fmt.Sprintf("/reviewRules/%d", i))
	}
	for i := range c.Notifications {
		c.Notifications[i].validate(fmt.Sprintf("/notifications/%d", i), regions, owners, p)
	}
	c.validateDrills(p)
}

// index returns the position of each object in list by name. It adds a problem for each name that check rejects or that
// is used twice.
func index[T any](p *Problems, at string, list []T, name func(T) string, check func(string) error) map[string]int {
	m := map[string]int{}
	for i, v := range list {
		n := name(v)
		if err := check(n); err != nil {
			p.Add(fmt.Sprintf("%s/%d/name", at, i), "%v", err)
		} else if j, ok := m[n]; ok {
			p.Add(fmt.Sprintf("%s/%d/name", at, i), "the name %q is already used by %s/%d", n, at, j)
		}
		m[n] = i
	}
	return m
}

// CheckLabel returns an error unless s is a valid object name: 1 to 63 letters, digits, dots, dashes and underscores,
// starting with a letter or digit.
func CheckLabel(s string) error {
	if s == "" {
		return fmt.Errorf("a name is missing")
	}
	if len(s) > 63 {
		return message.Errorf("name %q has %d characters; the limit is 63", s, len(s))
	}
	for i, r := range s {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		case i > 0 && strings.ContainsRune(".-_", r):
		default:
			return message.Errorf("name %q contains %q; use only letters, digits, dots, dashes and underscores, and start with a letter or digit", s, r)
		}
	}
	return nil
}

func (r *Region) validate(at string, p *Problems) {
	r.Place.validate(at+"/place", p)
	r.Capacity.validate(at+"/capacity", p)
	r.DownWhen.validate(at+"/downWhen", p)
	if r.Provider != "" {
		if err := CheckLabel(r.Provider); err != nil {
			p.Add(at+"/provider", "%v", err)
		}
	}
	if r.Continent != "" && !slices.Contains(continents, r.Continent) {
		p.Add(at+"/continent", "%q is not a continent; use one of %s", r.Continent, strings.Join(continents, ", "))
	}
	for i, az := range r.AZs {
		if err := CheckLabel(az); err != nil {
			p.Add(fmt.Sprintf("%s/azs/%d", at, i), "%v", err)
		} else if slices.Contains(r.AZs[:i], az) {
			p.Add(fmt.Sprintf("%s/azs/%d", at, i), "availability zone %q is listed twice", az)
		}
	}
}

// between adds a problem unless low <= v <= high. The message calls the value what.
func between(p *Problems, at, what string, v, low, high Duration) {
	if v < low || v > high {
		p.Add(at, "%s must be between %v and %v, not %v", what, low, high, v)
	}
}

// Validate adds the monitor's problems to p, under the JSON pointer at.
func (m *Monitor) Validate(at string, p *Problems) {
	m.validateKind(at, p)
	between(p, at+"/holdDown", "a hold-down", m.HoldDown, 0, Duration(24*time.Hour))
	between(p, at+"/ramp", "a ramp", m.Ramp, 0, Duration(24*time.Hour))
	if m.Resume != "" && m.Resume != Manual && m.Resume != "auto" {
		p.Add(at+"/resume", "unknown resume value %q; use auto or manual", m.Resume)
	}
	if m.Signal != nil {
		m.validateSignal(at, p)
	} else {
		m.validateProbes(at, p)
	}
}

// validateProbes checks the monitor's timing, thresholds, vantages and target.
func (m *Monitor) validateProbes(at string, p *Problems) {
	d := m.WithDefaults()
	between(p, at+"/interval", "an interval", d.Interval, Duration(200*time.Millisecond), Duration(time.Hour))
	between(p, at+"/timeout", "a timeout", d.Timeout, Duration(10*time.Millisecond), Duration(time.Minute))
	if d.Timeout > d.Interval {
		p.Add(at+"/timeout", "the timeout of %v is longer than the interval of %v", d.Timeout, d.Interval)
	}
	if d.Fall < 1 || d.Fall > 100 {
		p.Add(at+"/fall", "fall must be between 1 and 100, not %d", m.Fall)
	}
	if d.Rise < 1 || d.Rise > 100 {
		p.Add(at+"/rise", "rise must be between 1 and 100, not %d", m.Rise)
	}
	d.Quorum.validate(at+"/quorum", p)
	d.Vantages.validate(at+"/vantages", p)
	if m.Target != nil && m.Target.Port != 0 {
		port(p, at+"/target/port", m.Target.Port)
	}
}

// port adds a problem unless n is between 1 and 65535.
func port(p *Problems, at string, n int) {
	if n < 1 || n > 65535 {
		p.Add(at, "port must be between 1 and 65535, not %d", n)
	}
}
