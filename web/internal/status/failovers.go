package status

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// failoverReason matches the stored reason of a real failover's drain: the run, and then what its starter wrote.
var failoverReason = regexp.MustCompile(`(?s)^(failover d\d+ \(\S+\)) (.+)$`)

// shownReason returns a control's reason. In that of a real failover it quotes the starter's words, which would otherwise
// read as a statement about the present.
func shownReason(stored string) string {
	return failoverReason.ReplaceAllString(stored, `$1, started with the reason "$2"`)
}

// failoverWork returns the line of a real failover that has not ended.
func failoverWork(s *policy.State, r *policy.Drill) api.StatusWork {
	return api.StatusWork{
		Kind: "failover", Id: r.ID, Summary: failoverSummary(r), Since: clockTime(r.CreatedAt),
		Detail: r.Reason + "; started by " + actorName(s, r.Actor), Command: "meridian failover abort " + r.ID,
		Stall: strings.Join(drill.Stalls(r), ". "),
	}
}

func failoverSummary(r *policy.Drill) string {
	if r.Phase != policy.DrillPaused && len(drill.Stalls(r)) > 0 {
		return fmt.Sprintf("Failover %s (%s) has stalled", r.ID, r.Plan.Name)
	}
	return fmt.Sprintf("Failover %s (%s) %s", r.ID, r.Plan.Name, wording.DrillPhase(r.Phase))
}

// describePaused returns the line of a real failover that waits for an operator.
func (v *survey) describePaused(f assess.Finding) problem {
	r := v.snap.State.Drills.Ref(strings.TrimPrefix(f.Target, "drill/"))
	p := v.newProblem(f)
	p.Summary, p.Target = failoverSummary(r), ""
	p.Command = strings.ReplaceAll(f.Code.Kind().Command, "{name}", r.ID)
	p.held = true // no change to the configuration caused it
	return p
}

// addFailovers corrects the advice for failed servers that a real failover is taking out. Their clients will not return
// by themselves.
func addFailovers(problems []problem, s *policy.State) {
	for _, r := range s.Drills.Refs {
		if !r.Real || r.Ended() {
			continue
		}

		covered := map[string]bool{}
		for _, target := range r.Plan.Targets() {
			t, _ := policy.ParseTarget(target) // it was valid in the plan
			for _, id := range s.EndpointsOf(t) {
				covered[id] = true
			}
		}

		for i := range problems {
			if p := &problems[i]; covered[p.sample] && (p.Next == assess.Down.Kind().Next || p.Next == awaitReturn) {
				p.Next = failoverSummary(r) + ". Once it has drained these servers, clients return only when you undrain them. To follow it"
				p.Command, p.Manual = "meridian failover show "+r.ID, "/docs/operate/failover#return-the-clients"
			}
		}
	}
}

// addPlans names the stored plan for each failure that affects users, unless a worse one has named it.
func addPlans(problems []problem, s *policy.State) {
	plans, named := drill.NewSuggester(s), map[string]bool{}
	for i := range problems {
		p := &problems[i]
		if p.rank >= rankDepleted || p.held {
			continue
		}

		target := p.Target
		if target == "" && p.Region != "" {
			target = "region/" + p.Region
		}
		if plan, text := plans.Advise(target, p.Services, p.Cause); !named[cmp.Or(plan, text)] {
			named[cmp.Or(plan, text)] = true
			p.Plan, p.PlanText = plan, text
		}
	}
}

// warnOfReturn qualifies the advice to lift a control, if a real failover created it. Passing probes do not show that the
// old site may have its clients back.
func (p *problem) warnOfReturn(s *policy.State, c *policy.Control) {
	if drill.IsFailoverDrain(s, c.ID) {
		p.Next += ", and only once it has current data after the failover"
		p.Manual = "/docs/operate/failover#return-the-clients"
	}
}
