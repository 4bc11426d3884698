package notify

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// maxPlanSearches is how many problems of a page are searched for a stored plan.
const maxPlanSearches = 20

// withPlans adds to each notice of a failure the stored plan that covers it, if there is one.
func withPlans(s *policy.State, list []notification.Notice) []notification.Notice {
	if len(list) == 0 {
		return list
	}

	plans := drill.NewSuggester(s)
	for i, v := range list {
		if text := describePlan(plans, v); text != "" {
			list[i].Text = strings.TrimSuffix(v.Text, ".") + ". " + text
		}
	}
	return list
}

func (f facts) Plan(problems []notification.Notice) string {
	plans := drill.NewSuggester(f.state)
	for _, v := range problems[:min(len(problems), maxPlanSearches)] {
		if !f.conds[v.Key].down {
			continue
		}
		if text := describePlan(plans, v); text != "" {
			return text
		}
	}
	return ""
}

// describePlan names the stored plan for a critical failure, with its command. It returns "" if there is none.
func describePlan(plans *drill.Suggester, v notification.Notice) string {
	if !v.Firing || v.Severity != notification.Critical {
		return ""
	}

	target := v.Key
	if pool, ok := strings.CutPrefix(target, "primary/"); ok {
		target = "pool/" + pool
	}

	plan, text := plans.For(target, nil)
	if plan == "" {
		return ""
	}
	return plans.WithEarlierLag(plan, text, v.Text) + ". To run it: meridian failover start " + plan + " --reason outage"
}

// regionsOf returns the regions that some services use.
func (conds conditions) regionsOf(services []string) (regions []string) {
	for _, id := range services {
		regions = union(regions, conds["service/"+id].regions)
	}
	return regions
}
