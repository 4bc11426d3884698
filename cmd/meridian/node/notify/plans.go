package notify

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// maxPlanSearches is how many problems of a page are searched for a stored plan.
const maxPlanSearches = 20

// withPlans adds to each notice of a failure the stored plan that covers it, and the failovers that have stalled.
func withPlans(s *policy.State, list []notification.Notice) []notification.Notice {
	if len(list) == 0 {
		return list
	}

	plans, stalls := drill.NewSuggester(s), stalledFailovers(s)
	for i, v := range list {
		if !isCritical(v) {
			continue
		}
		if text := joinSentences(describePlan(plans, v), stalls); text != "" {
			list[i].Text = strings.TrimSuffix(v.Text, ".") + ". " + text
		}
	}
	return list
}

func (f facts) Plan(problems []notification.Notice) string {
	plans, stalls := drill.NewSuggester(f.state), stalledFailovers(f.state)
	for _, v := range problems[:min(len(problems), maxPlanSearches)] {
		if !f.conds[v.Key].down {
			continue
		}
		if text := describePlan(plans, v); text != "" {
			return joinSentences(text, stalls)
		}
	}
	return stalls
}

// stalledFailovers says what the stalled steps of real failovers wait for, or returns "". A stall sends no page of its own,
// because its step pauses and pages when it times out.
func stalledFailovers(s *policy.State) string {
	var list []string
	for _, r := range s.Drills.Refs {
		if r.Real {
			list = append(list, drill.Stalls(r)...)
		}
	}
	return joinSentences(list...)
}

// joinSentences joins the sentences that are not empty. They have no full stops.
func joinSentences(list ...string) string {
	return strings.Join(slices.DeleteFunc(list, func(text string) bool { return text == "" }), ". ")
}

func isCritical(v notification.Notice) bool { return v.Firing && v.Severity == notification.Critical }

// describePlan names the stored plan for a critical failure, with its command if it should be run. It returns "" if there is none.
func describePlan(plans *drill.Suggester, v notification.Notice) string {
	if !isCritical(v) {
		return ""
	}

	target := v.Key
	if pool, ok := strings.CutPrefix(target, "primary/"); ok {
		target = "pool/" + pool
	}

	plan, text := plans.Advise(target, nil, v.Text)
	if plan == "" {
		return text
	}
	return text + ". To run it: meridian failover start " + plan + " --reason outage"
}

// regionsOf returns the regions that some services use.
func (conds conditions) regionsOf(services []string) (regions []string) {
	for _, id := range services {
		regions = union(regions, conds["service/"+id].regions)
	}
	return regions
}
