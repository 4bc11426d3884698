package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

func (r *SafetyRule) validate(at string, c *Config, owners map[Name]string, p *Problems) {
	if r.Service != "" && owners[r.Service] == "" {
		p.Add(at+"/service", "there is no service %s", r.Service)
	}
	if r.AtLeast == nil && r.AtMost == nil && len(r.NeverTogether) == 0 && r.Gate == "" && r.MinBetween == 0 && len(r.Freeze) == 0 {
		p.Add(at+"/atLeast", "a safety rule needs at least one of atLeast (such as {regions: 1}), atMost, neverTogether, gate, minBetween or freeze")
	}
	r.validateAtLeast(at, p)
	if a := r.AtMost; a != nil {
		if a.Drained < 1 {
			p.Add(at+"/atMost/drained", "the number drained at once must be at least 1, not %d; to block all drains, use a gate", a.Drained)
		}
		if a.Of != "" {
			oneOf(p, at+"/atMost/of", "of", a.Of, "region", "provider", "az", "pool")
		}
	}
	if n := len(r.NeverTogether); n == 1 {
		p.Add(at+"/neverTogether", "neverTogether needs at least two targets")
	}
	c.validateTargets(at+"/neverTogether", r.NeverTogether, p)
	c.validateTargets(at+"/targets", r.Targets, p)
	if len(r.Targets) > 0 && r.Gate == "" && r.MinBetween == 0 && len(r.Freeze) == 0 {
		p.Add(at+"/targets", "targets applies only to gate, minBetween and freeze, and this rule has none of them")
	}
	if r.Gate != "" {
		if err := CheckLabel(r.Gate); err != nil {
			p.Add(at+"/gate", "%v", err)
		}
	} else if r.TwoPeople {
		p.Add(at+"/twoPeople", "twoPeople requires a gate")
	}
	if r.MinBetween != 0 {
		between(p, at+"/minBetween", "a time between changes", r.MinBetween, Duration(time.Second), MaxMinBetween)
	}
	for i := range r.Freeze {
		r.Freeze[i].validate(fmt.Sprintf("%s/freeze/%d", at, i), p)
	}
	r.validateAppliesTo(at, p)
}

func (r *SafetyRule) validateAtLeast(at string, p *Problems) {
	a := r.AtLeast
	if r.Overall && (a == nil || r.Service != "") {
		p.Add(at+"/overall", "overall counts across all services; it requires atLeast and cannot be used with service")
	}
	if a == nil {
		return
	}
	if a.Regions < 0 {
		p.Add(at+"/atLeast/regions", "regions must be at least 1, not %d", a.Regions)
	}
	if a.Providers < 0 {
		p.Add(at+"/atLeast/providers", "providers must be at least 1, not %d", a.Providers)
	}
	if a.Capacity != 0 {
		a.Capacity.Validate(at+"/atLeast/capacity", "a share of the capacity", p)
	}
	if *a == (AtLeast{Healthy: true}) {
		p.Add(at+"/atLeast", "healthy needs a minimum to count, as in atLeast: {regions: 1, healthy: true}")
	}
	if *a == (AtLeast{}) {
		p.Add(at+"/atLeast", "atLeast needs a minimum: set regions (1 or more), providers, or capacity (such as 50%%)")
	}
}

func (r *SafetyRule) validateAppliesTo(at string, p *Problems) {
	for i, who := range r.AppliesTo {
		pointer := fmt.Sprintf("%s/appliesTo/%d", at, i)
		switch {
		case who != ForOperator && who != ForDrill && who != ForAutomation:
			p.Add(pointer, "unknown value %q; use operator, drill or automation", who)
		case slices.Contains(r.AppliesTo[:i], who):
			p.Add(pointer, "%q is listed twice", who)
		case who != ForAutomation:
		case r.AtLeast == nil:
			p.Add(pointer, "only atLeast applies to automation, where it decides what lastResort serves; failover never waits for a switch or a window, so apply this rule to operator and drill")
		case r.Overall:
			p.Add(pointer, "overall cannot apply to automation, because each service has its own lastResort")
		case r.AtMost != nil || len(r.NeverTogether) > 0 || r.Gate != "" || r.MinBetween != 0 || len(r.Freeze) > 0:
			p.Add(pointer, "only atLeast applies to automation, but this rule has other settings too; split it into two rules")
		}
	}
}

func (f Freeze) validate(at string, p *Problems) {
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
		p.Add(at+"/to", "the window from %s to %s is empty; for a whole day, use 00:00 to 24:00", f.From, f.To)
	case !daily && !end.After(begin):
		p.Add(at+"/to", "%s is not after %s", f.To, f.From)
	}
	if !daily && len(f.Days) > 0 {
		p.Add(at+"/days", "days apply only to times of day, but %s is a timestamp", f.From)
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
func (c *Config) validateTargets(at string, list []string, p *Problems) {
	seen := map[string]bool{}
	for i, id := range list {
		pointer := fmt.Sprintf("%s/%d", at, i)
		t, err := ParseTarget(id)
		switch {
		case err != nil:
			p.Add(pointer, "%v", err)
		case seen[id]:
			p.Add(pointer, "%s is listed more than once", id)
		case !c.coversEndpoint(t):
			p.Add(pointer, "there is no endpoint in %s", strings.TrimSpace(id))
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
