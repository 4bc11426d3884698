package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The values of SafetyRule.AppliesTo.
const (
	ForOperator   = "operator"
	ForDrill      = "drill"
	ForAutomation = "automation" // from FeatureDrill
)

// Limits on safety rules.
const (
	MaxSafetyRules = 1000
	MaxMinBetween  = Duration(24 * time.Hour)
)

// SafetyRule is an invariant that operators' changes and drills must not break. If it sets several requirements, all of
// them apply. All but AtLeast.Regions need FeatureDrill.
type SafetyRule struct {
	Name    string `json:"name"`
	Service Name   `json:"service,omitempty"` // default every service
	// Overall makes AtLeast count across all services, instead of for each service.
	Overall bool     `json:"overall,omitempty"`
	AtLeast *AtLeast `json:"atLeast,omitempty"` // the minimum that must stay undrained
	AtMost  *AtMost  `json:"atMost,omitempty"`  // the maximum that may be drained at once
	// NeverTogether lists targets of which at most one may be drained.
	NeverTogether []string `json:"neverTogether,omitempty"`
	// Gate names a switch. The controls that the rule covers can change only while it is on.
	Gate string `json:"gate,omitempty"`
	// TwoPeople requires that the switch was set by a different actor than the one who changes the control.
	TwoPeople bool `json:"twoPeople,omitempty"`
	// MinBetween is the minimum time between changes of the controls that the rule covers.
	MinBetween Duration `json:"minBetween,omitempty"`
	// Freeze lists periods in which no control that the rule covers may start.
	Freeze []Freeze `json:"freeze,omitempty"`
	// Targets limits Gate, MinBetween and Freeze to controls that share an endpoint with one of these targets. By
	// default they cover all controls, or those that share an endpoint with Service.
	Targets   []string `json:"targets,omitempty"`
	AppliesTo []string `json:"appliesTo,omitempty"` // default ForOperator and ForDrill
}

// AtLeast is the minimum that a service must keep undrained.
type AtLeast struct {
	Regions   int `json:"regions,omitempty"`   // regions with an undrained endpoint
	Providers int `json:"providers,omitempty"` // providers with an undrained endpoint
	// Capacity is the undrained percentage of the declared capacity of the service's pools and regions. If any of them
	// declares none, endpoint weights are used instead.
	Capacity Percent `json:"capacity,omitempty"`
	// Healthy leaves out endpoints that are down, as if they were drained. It needs FeatureFailover.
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
		return "region"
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

// Binds reports whether the rule applies to a kind of actor: ForOperator, ForDrill or ForAutomation.
func (r *SafetyRule) Binds(who string) bool {
	if len(r.AppliesTo) == 0 {
		return who == ForOperator || who == ForDrill
	}
	return slices.Contains(r.AppliesTo, who)
}

// Guards reports whether the rule covers the service.
func (r *SafetyRule) Guards(s *Service) bool {
	return r.Service == "" || slices.Contains(s.Owners(), r.Service)
}

// Wants describes the rule's requirements in words, one clause for each.
func (r *SafetyRule) Wants() []string {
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
			add("only healthy endpoints count")
		}
	}
	if a := r.AtMost; a != nil {
		add("at most %s drained", plural(a.Drained, a.OfOrRegion()))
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

// usesDrillLevel reports whether the rule has a setting that needs FeatureDrill.
func (r *SafetyRule) usesDrillLevel() bool {
	return r.Overall || r.AtMost != nil || len(r.NeverTogether) > 0 || r.Gate != "" || r.TwoPeople || r.MinBetween != 0 || len(r.Freeze) > 0 ||
		len(r.Targets) > 0 || slices.Contains(r.AppliesTo, ForAutomation) || r.AtLeast != nil && (r.AtLeast.Providers != 0 || r.AtLeast.Capacity != 0)
}
