package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// The values of SafetyRule.AppliesTo.
const (
	ForOperator   = "operator"
	ForDrill      = "drill"
	ForAutomation = "automation" // from feature.Drill
)

// Limits on safety rules.
const (
	MaxSafetyRules = 1000
	MaxMinBetween  = units.Duration(24 * time.Hour)
)

// SafetyRule is an invariant that operators' changes and drills must not break. If it sets several requirements, all of
// them apply. All but AtLeast.Regions need feature.Drill.
type SafetyRule struct {
	Name    string       `json:"name"`
	Owner   *string      `json:"owner,omitempty"`   // who manages it; see OwnerName
	Service dnszone.Name `json:"service,omitempty"` // default every service
	// Overall makes AtLeast count across all services, instead of for each service.
	Overall bool     `json:"overall,omitempty"`
	AtLeast *AtLeast `json:"atLeast,omitempty"` // the minimum that must stay undrained
	AtMost  *AtMost  `json:"atMost,omitempty"`  // the maximum that may be drained at once
	// NeverTogether lists targets of which at most one may be drained.
	NeverTogether []string `json:"neverTogether,omitempty"`
	// Gate names a switch. The controls that the rule covers can change only while it is on.
	Gate string `json:"gate,omitempty"`
	// TwoPeople requires that the switch was set by a different person than the one who changes the control.
	TwoPeople bool `json:"twoPeople,omitempty"`
	// MinBetween is the minimum time between changes of the controls that the rule covers.
	MinBetween units.Duration `json:"minBetween,omitempty"`
	// Freeze lists periods in which no control that the rule covers may start.
	Freeze []Freeze `json:"freeze,omitempty"`
	// Targets limits Gate, MinBetween and Freeze to controls that share an endpoint with one of these targets. By
	// default they cover all controls, or those that share an endpoint with Service.
	Targets   []string `json:"targets,omitempty"`
	AppliesTo []string `json:"appliesTo,omitempty"` // default ForOperator and ForDrill
	// MaxLoad is the share of its capacity up to which a control may raise the predicted load of a region or pool. It
	// needs feature.Forecasts.
	MaxLoad units.Percent `json:"maxLoad,omitempty"`
	// MaxRemoved is the share of a zone's names that one change may take out of DNS, if they are more than ten. It also
	// forbids deleting every service and replacing all of a zone's nameservers. It needs feature.KeepNames.
	MaxRemoved units.Percent `json:"maxRemoved,omitempty"`
}

// AtLeast is the minimum that a service must keep undrained.
type AtLeast struct {
	Regions   int `json:"regions,omitempty"`   // regions with an undrained endpoint
	Providers int `json:"providers,omitempty"` // providers with an undrained endpoint
	// Capacity is the undrained percentage of the declared capacity of the service's pools and regions. If any of them
	// declares none, endpoint weights are used instead.
	Capacity units.Percent `json:"capacity,omitempty"`
	// Healthy leaves out endpoints that are down, as if they were drained. It needs feature.Failover.
	Healthy bool `json:"healthy,omitempty"`
}

// AtMost limits how many regions, providers, availability zones or pools are drained at once. One counts as drained if
// all its endpoints are.
type AtMost struct {
	Drained int    `json:"drained"`
	Of      string `json:"of,omitempty"` // "region" (default), "provider", "az" or "pool"
}

// OfOrRegion returns Of, or "region" if it is unset.
func (a *AtMost) OfOrRegion() string {
	if a.Of == "" {
		return TargetRegion
	}
	return a.Of
}

// Freeze is a period in UTC during which a safety rule blocks new controls. It lies between two timestamps, or between
// two times of day on some weekdays.
type Freeze struct {
	From string   `json:"from"`           // RFC 3339, or HH:MM
	To   string   `json:"to"`             // same format; a time of day that is not after From is on the next day
	Days []string `json:"days,omitempty"` // "mon" to "sun": the days on which it begins; default every day
}

// freezeDays lists the values of Freeze.Days, indexed by time.Weekday.
var freezeDays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// parseFreezeTime parses HH:MM, up to 24:00, into the time since midnight.
func parseFreezeTime(text string) (time.Duration, bool) {
	var h, m int
	if n, err := fmt.Sscanf(text, "%02d:%02d", &h, &m); n != 2 || err != nil || len(text) != 5 || h < 0 || m < 0 || m > 59 || h*60+m > 24*60 {
		return 0, false
	}
	return time.Duration(h)*time.Hour + time.Duration(m)*time.Minute, true
}

// Until reports whether at is within the freeze, and if so, returns its end.
func (f Freeze) Until(at time.Time) (end time.Time, in bool) {
	at = at.UTC()
	from, daily := parseFreezeTime(f.From)
	to, _ := parseFreezeTime(f.To)

	if !daily {
		begin, err := time.Parse(time.RFC3339, f.From)
		end, err2 := time.Parse(time.RFC3339, f.To)
		return end.UTC(), err == nil && err2 == nil && !at.Before(begin) && at.Before(end)
	}

	if to <= from {
		to += 24 * time.Hour
	}

	today := at.Truncate(24 * time.Hour) // a UTC day always has 24 hours
	for _, day := range []time.Time{today, today.Add(-24 * time.Hour)} {
		if len(f.Days) > 0 && !slices.Contains(f.Days, freezeDays[day.Weekday()]) {
			continue
		}
		if !at.Before(day.Add(from)) && at.Before(day.Add(to)) {
			return day.Add(to), true
		}
	}
	return time.Time{}, false
}

// String describes the period in words.
func (f Freeze) String() string {
	text := f.From + " to " + f.To
	if _, daily := parseFreezeTime(f.From); !daily {
		return text
	}
	if len(f.Days) == 0 {
		return text + " UTC every day"
	}
	return text + " UTC on " + strings.Join(f.Days, ", ")
}

// AppliesToActor reports whether the rule applies to a kind of actor: ForOperator, ForDrill or ForAutomation.
func (r *SafetyRule) AppliesToActor(who string) bool {
	if len(r.AppliesTo) == 0 {
		return who == ForOperator || who == ForDrill
	}
	return slices.Contains(r.AppliesTo, who)
}

// CoversService reports whether the rule covers the service.
func (r *SafetyRule) CoversService(s *Service) bool {
	return r.Service == "" || slices.Contains(s.Owners(), r.Service)
}

// Requirements describes the rule's requirements in words, one clause for each.
func (r *SafetyRule) Requirements() []string {
	var list []string
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if a := r.AtLeast; a != nil {
		for _, c := range []struct {
			text string
			is   bool
		}{
			{plural(a.Regions, "undrained region"), a.Regions > 0}, {plural(a.Providers, "undrained provider"), a.Providers > 0},
			{fmt.Sprintf("%v of the capacity", a.Capacity), a.Capacity > 0},
		} {
			if c.is {
				add("at least %s", c.text)
			}
		}

		if a.Healthy {
			add("only healthy endpoints count towards this rule's minimum")
		}
	}

	if a := r.AtMost; a != nil {
		add("at most %s drained", plural(a.Drained, a.OfOrRegion()))
	}
	if r.MaxLoad != 0 {
		add("a predicted load of at most %v of each region's or pool's capacity", r.MaxLoad)
	}
	if r.MaxRemoved != 0 {
		add("at most %v of a zone's names removed at once", r.MaxRemoved)
	}
	if len(r.NeverTogether) > 0 {
		add("never %s drained together", strings.Join(r.NeverTogether, " and "))
	}

	if r.Gate != "" && r.TwoPeople {
		add("the switch %s turned on by someone else", r.Gate)
	} else if r.Gate != "" {
		add("the switch %s on", r.Gate)
	}

	if r.MinBetween > 0 {
		add("%v between changes", r.MinBetween)
	}

	for _, f := range r.Freeze {
		add("a freeze from %v", f)
	}
	return list
}

// plural formats a count with a noun, adding "s" unless n is 1.
func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// CountsHealth reports whether the rule's minimum counts only healthy endpoints.
func (r *SafetyRule) CountsHealth() bool { return r.AtLeast != nil && r.AtLeast.Healthy }

// MaxSwitches is the maximum number of switches.
const MaxSwitches = 1000

// Switch is a named on/off flag that the gate of a safety rule refers to. A switch that was never set is off.
type Switch struct {
	Name   string `json:"name"`
	On     bool   `json:"on,omitempty"`
	Reason string `json:"reason"`
	Actor  string `json:"actor"` // who last set it
	Person Person `json:"person,omitempty"`
	At     int64  `json:"at"` // state clock when it was last set
}

// RulesGatedBy returns the sorted names of the safety rules that use the named switch as their gate.
func (s *State) RulesGatedBy(name string) (rules []string) {
	for rule, o := range s.SafetyRules.All {
		if o.Spec.Gate == name {
			rules = append(rules, rule)
		}
	}
	return rules
}

func (r *SafetyRule) validate(at string, c *Config, owners map[dnszone.Name]string, p *apierr.Problems) {
	if r.Service != "" && owners[r.Service] == "" {
		p.AddMissing("service/"+r.Service.String(), at+"/service", "there is no service %s", r.Service)
	}
	if r.AtLeast == nil && r.AtMost == nil && len(r.NeverTogether) == 0 && r.Gate == "" && r.MinBetween == 0 && len(r.Freeze) == 0 &&
		r.MaxLoad == 0 && r.MaxRemoved == 0 {
		p.Add(at+"/atLeast", "a safety rule needs at least one of atLeast (such as {regions: 1}), atMost, maxLoad, maxRemoved, neverTogether, gate, minBetween or freeze")
	}

	r.validateAtLeast(at, p)
	r.validateMaxRemoved(at, p)
	if r.MaxLoad != 0 {
		r.MaxLoad.Validate(at+"/maxLoad", "maxLoad", p)
	}

	if a := r.AtMost; a != nil {
		if a.Drained < 1 {
			p.Add(at+"/atMost/drained", `the number drained at once must be at least 1, not %d; to block all drains, use a gate instead: name a switch in the rule's "gate" key and leave that switch off`, a.Drained)
		}
		if a.Of != "" {
			validate.OneOf(p, at+"/atMost/of", "of", a.Of, TargetRegion, TargetProvider, TargetAZ, TargetPool)
		}
	}

	if n := len(r.NeverTogether); n == 1 {
		p.Add(at+"/neverTogether", "neverTogether needs at least two targets, because it lists targets that must not be drained at the same time")
	}

	c.validateTargets(at+"/neverTogether", r.NeverTogether, p)
	c.validateTargets(at+"/targets", r.Targets, p)
	if len(r.Targets) > 0 && r.Gate == "" && r.MinBetween == 0 && len(r.Freeze) == 0 {
		p.Add(at+"/targets", "the key \"targets\" applies only to gate, minBetween and freeze, and this rule has none of them; add one of those settings, or remove \"targets\"")
	}

	if r.Gate != "" {
		if err := apierr.CheckLabel(r.Gate); err != nil {
			p.Add(at+"/gate", "%v", err)
		}
	} else if r.TwoPeople {
		p.Add(at+"/twoPeople", `twoPeople requires a gate, but this safety rule has none; add "gate" with the name of a switch, which one person must turn on before another can drain, or remove "twoPeople"`)
	}

	if r.MinBetween != 0 {
		validate.Between(p, at+"/minBetween", "a time between changes", r.MinBetween, units.Duration(time.Second), MaxMinBetween)
	}

	for i := range r.Freeze {
		r.Freeze[i].validate(fmt.Sprintf("%s/freeze/%d", at, i), p)
	}
	r.validateAppliesTo(at, p)
}

// validateAtLeast checks the rule's atLeast and overall settings.
func (r *SafetyRule) validateAtLeast(at string, p *apierr.Problems) {
	a := r.AtLeast
	if r.Overall && (a == nil || r.Service != "") {
		p.Add(at+"/overall", `the key "overall" sets one minimum for all services together, so it requires "atLeast" in the same safety rule and does not allow "service"; correct those keys, or remove "overall"`)
	}
	if a == nil {
		return
	}
	if a.Regions < 0 {
		p.Add(at+"/atLeast/regions", "the minimum number of regions must be at least 1, not %d", a.Regions)
	}
	if a.Providers < 0 {
		p.Add(at+"/atLeast/providers", "the minimum number of providers must be at least 1, not %d", a.Providers)
	}
	if a.Capacity != 0 {
		a.Capacity.Validate(at+"/atLeast/capacity", "a share of the capacity", p)
	}
	if *a == (AtLeast{Healthy: true}) {
		p.Add(at+"/atLeast", `"healthy: true" needs a minimum to count against; add one, as in atLeast: {regions: 1, healthy: true}, which requires one region with an endpoint that is up`)
	}
	if *a == (AtLeast{}) {
		p.Add(at+"/atLeast", "atLeast needs a minimum: set regions (1 or more), providers, or capacity (such as 50%%)")
	}
}

// validateMaxRemoved checks the rule's maxRemoved, and the settings that would seem to limit it.
func (r *SafetyRule) validateMaxRemoved(at string, p *apierr.Problems) {
	if r.MaxRemoved == 0 {
		return
	}

	r.MaxRemoved.Validate(at+"/maxRemoved", "maxRemoved", p)
	if r.Service != "" {
		p.Add(at+"/service", `maxRemoved protects every zone and cannot be limited to a service; remove "service", or give maxRemoved a rule of its own`)
	}
	if !r.AppliesToActor(ForOperator) {
		p.Add(at+"/appliesTo", `only operators remove names, so maxRemoved would never apply; add operator to "appliesTo"`)
	}
}

// validateAppliesTo checks the rule's appliesTo list. Only a rule with nothing but atLeast may apply to automation.
func (r *SafetyRule) validateAppliesTo(at string, p *apierr.Problems) {
	for i, who := range r.AppliesTo {
		pointer := fmt.Sprintf("%s/appliesTo/%d", at, i)
		switch {
		case who != ForOperator && who != ForDrill && who != ForAutomation:
			p.Add(pointer, "unknown value %q; use operator, drill or automation to say whose changes this safety rule applies to", who)
		case slices.Contains(r.AppliesTo[:i], who):
			p.Add(pointer, "%q is listed twice", who)
		case who != ForAutomation:
		case r.AtLeast == nil:
			p.Add(pointer, `this safety rule has no "atLeast" key, the only kind of limit that automatic failover obeys, so it cannot apply to automation; add "atLeast", or list only operator and drill in "appliesTo"`)
		case r.Overall:
			p.Add(pointer, `a safety rule with "overall" (count across all services) cannot apply to automation (automatic failover), which handles each service separately; remove "overall", or list only operator and drill in "appliesTo"`)
		case r.AtMost != nil || len(r.NeverTogether) > 0 || r.Gate != "" || r.MinBetween != 0 || len(r.Freeze) > 0 || r.MaxLoad != 0 || r.MaxRemoved != 0:
			p.Add(pointer, `this safety rule applies to automatic failover, which obeys only "atLeast", but the rule has other settings too; split it into two rules, and list automation in "appliesTo" only in the one with "atLeast"`)
		}
	}
}

func (f Freeze) validate(at string, p *apierr.Problems) {
	from, daily := parseFreezeTime(f.From)
	to, daily2 := parseFreezeTime(f.To)
	begin, errFrom := time.Parse(time.RFC3339, f.From)
	end, errTo := time.Parse(time.RFC3339, f.To)
	forms := message.Sprintf("use a timestamp (2026-11-27T00:00:00Z) or a time of day in UTC (22:00)")
	switch {
	case !daily && errFrom != nil:
		p.Add(at+"/from", "%q is not a valid time; %s", f.From, forms)
	case !daily2 && errTo != nil:
		p.Add(at+"/to", "%q is not a valid time; %s", f.To, forms)
	case daily != daily2:
		p.Add(at+"/to", "%s and %s must both be timestamps, or both be times of day", f.From, f.To)
	case daily && (from == to || from == 24*time.Hour):
		p.Add(at+"/to", "the freeze window from %s to %s is empty; for a whole day, use 00:00 to 24:00", f.From, f.To)
	case !daily && !end.After(begin):
		p.Add(at+"/to", "the freeze period must end after it starts, but %s is not after %s", f.To, f.From)
	}

	if !daily && len(f.Days) > 0 {
		p.Add(at+"/days", `the key "days" applies only to a freeze between two times of day, but %s is a timestamp; remove "days", or use times such as 22:00`, f.From)
	}

	for i, d := range f.Days {
		if !slices.Contains(freezeDays, d) {
			p.Add(fmt.Sprintf("%s/days/%d", at, i), "%q is not a day; use mon, tue, wed, thu, fri, sat or sun", d)
		} else if slices.Contains(f.Days[:i], d) {
			p.Add(fmt.Sprintf("%s/days/%d", at, i), "%q is listed twice", d)
		}
	}
}

// validateTargets rejects targets that are malformed, repeated, or contain no endpoint of the document.
func (c *Config) validateTargets(at string, list []string, p *apierr.Problems) {
	seen := map[string]bool{}
	for i, id := range list {
		pointer := fmt.Sprintf("%s/%d", at, i)
		t, err := ParseNamedTarget(id)
		switch {
		case err != nil:
			p.Add(pointer, "%v", err)
		case seen[id]:
			p.Add(pointer, "%s is listed more than once", id)
		case !c.coversEndpoint(t):
			p.AddMissing(id, pointer, "there is no endpoint in %s", strings.TrimSpace(id))
		}
		seen[id] = true
	}
}

// coversEndpoint reports whether any endpoint of the document is in the target.
func (c *Config) coversEndpoint(t Target) bool {
	regions := make(map[string]*Region, len(c.Regions))
	for i := range c.Regions {
		regions[c.Regions[i].Name] = &c.Regions[i]
	}

	for i := range c.Pools {
		pool := &c.Pools[i]
		for j := range pool.Endpoints {
			if e := &pool.Endpoints[j]; t.Covers(regions[e.RegionOr(pool)], pool, e) {
				return true
			}
		}
	}
	return false
}
