package safety

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// The states of a safety rule.
const (
	Satisfied = "satisfied"
	AtLimit   = "at-limit"  // met, but nothing more that it covers can be taken out now
	Unhealthy = "unhealthy" // met by the controls, but not when endpoints that are down count too
	Acting    = "acting"    // it decides the answers where nothing is available
	Broken    = "broken"    // by an override, or since before the rule existed
)

// RuleStatus is the current status of a safety rule.
type RuleStatus struct {
	Rule  string
	State string
	Wants []string // the rule's requirements
	Says  []string // the reasons for State, and then those for any milder state
}

// RuleStatuses returns the status of all rules, in order of names, at the time now on the state's clock. up reports
// whether an endpoint is up. acting holds the current effects of rules for automation, by rule name.
func RuleStatuses(s *policy.State, now int64, up func(pool, endpoint string) bool, acting map[string][]steer.RuleStatus) []RuleStatus {
	list := []RuleStatus{}
	at := newStateView(s)
	for name, o := range s.SafetyRules.All {
		rule := &o.Spec
		reasons := map[string][]string{} // by state
		report := func(state, format string, args ...any) {
			reasons[state] = append(reasons[state], fmt.Sprintf(format, args...))
		}

		measures := at.measures(rule, s.Services.Refs)
		slices.SortStableFunc(measures, func(a, b measure) int { return cmp.Compare(b.shortfall, a.shortfall) }) // violations first
		for _, m := range measures {
			switch {
			case m.shortfall > 0 && m.countsHealth:
				report(Unhealthy, "it %s", m.finding)
			case m.shortfall > 0:
				report(Broken, "it %s", m.finding)
			case m.headroom < 1 && (m.key != "together" || m.headroom == 0):
				report(AtLimit, "it %s; nothing more can be drained", m.finding)
			}
		}

		if rule.AtLeast != nil && !rule.CountsHealth() {
			for _, text := range at.unhealthyShortfalls(rule, up) {
				report(Unhealthy, "%s", text)
			}
		}

		for _, kept := range acting[name] {
			if kept.Acts {
				report(Acting, "%s", kept.Text)
			} else {
				report(Unhealthy, "%s", kept.Text)
			}
		}

		reportTimingLimits(rule, s, now, report)

		v := RuleStatus{Rule: name, State: Satisfied, Wants: rule.Requirements(), Says: []string{}}
		for _, state := range []string{Broken, Acting, Unhealthy, AtLimit} { // worst first
			if len(v.Says) == 0 && len(reasons[state]) > 0 {
				v.State = state
			}
			v.Says = append(v.Says, reasons[state]...)
		}
		list = append(list, v)
	}

	return list
}

// unhealthyShortfalls describes the minimums of a rule that are missed when endpoints that are down count as drained.
func (s stateView) unhealthyShortfalls(rule *policy.SafetyRule, up func(pool, endpoint string) bool) (texts []string) {
	out := steer.ExcludedFunc(s.State, "")
	in := func(p *policy.Pool, e *policy.Endpoint) bool { return !out(p, e) && up(p.Name, e.Name) }
	note := func(pools []string, subject string, svc *policy.Service) {
		for _, m := range atLeastMeasures(rule.AtLeast, steer.CoverageOf(s.State, pools, in), subject, svc) {
			if m.shortfall > 0 {
				texts = append(texts, "with servers that are down counted as drained, it "+m.finding)
			}
		}
	}

	var all []string
	for id, o := range s.Services.Refs {
		if !rule.CoversService(&o.Spec) {
			continue
		}

		var pools []string
		for name := range s.PoolsOf(&o.Spec) {
			pools = append(pools, name)
		}

		all = append(all, pools...)
		if !rule.Overall {
			note(pools, "service "+id, &o.Spec)
		}
	}

	if rule.Overall {
		note(all, allServices, nil)
	}
	return texts
}

// reportTimingLimits calls report for each gate, minBetween or freeze clause that blocks changes to controls now.
func reportTimingLimits(rule *policy.SafetyRule, s *policy.State, now int64, report func(state, format string, args ...any)) {
	if rule.Gate != "" {
		if sw, _ := s.Switches.Get(rule.Gate); !sw.On {
			report(AtLimit, "the switch %s is off", rule.Gate)
		}
	}

	if last, ok := s.Paces.Get(rule.Name); ok && rule.MinBetween > 0 && now-last < int64(rule.MinBetween) {
		report(AtLimit, "a control changed at %s; the next change is allowed at %s", clockText(last), untilText(last+int64(rule.MinBetween)))
	}

	for _, f := range rule.Freeze {
		if end, in := f.Until(time.Unix(0, now)); in {
			report(AtLimit, "frozen until %s", untilText(end.UnixNano()))
		}
	}
}
