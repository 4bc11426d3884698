package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// maxPlanSearches is how many problems of a page are searched for a stored plan.
const maxPlanSearches = 20

// withPlans adds to each notice of a failure the stored plan that covers it, and the real failovers that are held up.
func withPlans(s *policy.State, list []notification.Notice) []notification.Notice {
	if len(list) == 0 {
		return list
	}

	plans, stalls := drill.NewSuggester(s), heldFailovers(s)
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
	plans, stalls := drill.NewSuggester(f.state), heldFailovers(f.state)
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

// heldFailovers says what real failovers wait for, if they have stalled or need approval, or returns "". Neither sends a page
// of its own, because the step pauses and pages when it times out.
func heldFailovers(s *policy.State) string {
	var list []string
	for _, r := range s.Drills.Refs {
		if !r.Real {
			continue
		}

		list = append(list, drill.Stalls(r)...)
		if awaitedApproval(r) != nil {
			list = append(list, fmt.Sprintf("Failover %s waits until somebody other than %s runs: meridian failover approve %[1]s", r.ID, wording.Actor(s, r.Actor)))
		}
	}
	return joinSentences(list...)
}

// awaitedApproval returns the step at which a real failover waits for approval, or nil.
func awaitedApproval(r *policy.Drill) *policy.DrillStepRun {
	for i := range r.Steps {
		if st := &r.Steps[i]; r.Real && st.Kind == policy.StepApproval && st.State == policy.StepRunning {
			return st
		}
	}
	return nil
}

// addApprovals makes each awaited approval a part of the critical problems of the run's services. Their pages are then
// updated once, and no page is opened.
func addApprovals(s *policy.State, problems []paging.Problem) {
	if !slices.ContainsFunc(problems, func(v paging.Problem) bool { return isCritical(v.Notice) }) {
		return
	}

	for _, r := range s.Drills.Refs {
		st := awaitedApproval(r)
		if st == nil {
			continue
		}

		affected := map[string]bool{}
		for _, id := range drill.AffectedServices(s, &r.Plan) {
			affected[id] = true
		}

		for i, v := range problems {
			if isCritical(v.Notice) && slices.ContainsFunc(v.Services, func(id string) bool { return affected[id] }) {
				problems[i].Parts = append(slices.Clip(v.Parts), "approval "+r.ID+"/"+st.Name)
			}
		}
	}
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
