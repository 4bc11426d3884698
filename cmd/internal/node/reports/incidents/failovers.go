package incidents

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// failoverEvents returns the events of the real failovers that answered the incident. A run's drain may end the incident,
// so they can go on after its end.
func (a *account) failoverEvents(s *policy.State) (list []api.IncidentEvent) {
	concerns := a.scope(s)
	for _, v := range realRuns(s) {
		began := v.Timeline[0].At
		during := began <= a.To && (v.At.Ended == 0 || v.At.Ended >= a.From) && slices.ContainsFunc(v.Targets, concerns)
		if during || (began > a.To && len(a.failingIn(s, v.Targets, began)) > 0) {
			list = append(list, runEvents(s, &v)...)
		}
	}
	return list
}

// realRuns returns the record of each real failover that has begun. A report outlasts its run.
func realRuns(s *policy.State) (list []policy.EvacuationReport) {
	for _, r := range s.Drills.Refs {
		if r.Real && len(r.Timeline) > 0 {
			list = append(list, drill.Report(r))
		}
	}

	for _, v := range s.Reports.Refs {
		if v.Real && len(v.Timeline) > 0 && !s.Drills.Has(v.Drill) {
			list = append(list, *v)
		}
	}
	return list
}

// runEvents returns the start of a run, what people decided, and the end of each step.
func runEvents(s *policy.State, v *policy.EvacuationReport) []api.IncidentEvent {
	start := wording.Actor(s, v.Actor) + " started failover " + v.ID + " with plan " + v.Plan + ": " + v.Reason
	list := []api.IncidentEvent{event(v.Timeline[0].At, "operator", start, v.Targets...)}

	for _, n := range v.Timeline {
		subject, text := "Failover "+v.ID, drill.NoteText(wording.WithTokenNames(s, n.Text))
		switch n.Why.GetCode() {
		case "approval", "step-retried", "step-forced", "step-skipped":
			list = append(list, event(n.At, "operator", subject+": "+text))
		case "step-done", drill.CodeStep, "promoted", "new-leader":
			if !strings.HasPrefix(text, policy.StepPreflight+": ") {
				list = append(list, event(n.At, "failover", subject+": "+text))
			}
		case "paused":
			list = append(list, event(n.At, "failover", subject+" paused, "+text))
		case "ended":
			list = append(list, event(n.At, "failover", subject+" ended as "+text))
		}
	}
	return list
}

// failingIn returns the incident's failures that lie within some targets, and still lasted at a time.
func (a *account) failingIn(s *policy.State, targets []string, at int64) []*failure {
	covered := map[string]bool{}
	for _, target := range targets {
		t, _ := policy.ParseTarget(target) // it was valid in a plan or a control
		for _, id := range s.EndpointsOf(t) {
			covered[id] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(a.causes), func(f *failure) bool {
		return f.foreign || f.To <= at || !covered[withoutAddress(f.target)]
	})
}

// endedUnrepaired reports whether the incident ended because what had failed was drained or no longer used.
func (a *account) endedUnrepaired() bool {
	return slices.ContainsFunc(a.failures, func(p *period) bool { return p.Excused != 0 && p.Excused <= a.To && p.To > a.To+skew })
}

// endText says how an incident ended. If a drain ended it, that is no recovery, so it names what was still down. when is
// "" or begins with a space.
func (a *account) endText(s *policy.State, when string) string {
	if !a.endedUnrepaired() {
		return "The incident ended" + when
	}
	return cmp.Or(a.drainText(s, readAudit(s, a.From).controls, when), "The incident ended"+when)
}

// unrepairedText says how an incident ended if that was no recovery, and otherwise returns "". It is for lists, which cannot
// afford to read the audit log, so it names a drain only while that lasts.
func (a *account) unrepairedText(s *policy.State) string {
	if a.isOpen() || !a.endedUnrepaired() {
		return ""
	}

	const unnamed = "A drain or an edit ended the incident, with servers still failing"
	return sentence(cmp.Or(a.drainText(s, controlsIn(s, nil), ""), unnamed))
}

// drainText says which drains among some controls ended an incident, and what was still down. It returns "" if none did.
func (a *account) drainText(s *policy.State, controls map[string]policy.Control, when string) string {
	var by []string
	var failing []*failure
	var last int64
	for _, c := range controls {
		if c.Action != policy.Drain || c.Since() < a.From || c.Since() > a.To+skew {
			continue
		}

		covered := a.failingIn(s, append([]string{c.Target}, c.Also...), a.To)
		if len(covered) > 0 {
			by = append(by, drainer(s, &c))
			failing = append(failing, covered...)
			last = max(last, c.Since())
		}
	}
	if len(failing) == 0 {
		return ""
	}

	failing = slices.DeleteFunc(slices.Clone(a.causes), func(f *failure) bool { return !slices.Contains(failing, f) })
	condition := "down"
	if slices.ContainsFunc(failing, func(f *failure) bool { return f.Code != assess.Down }) {
		condition = "failing"
	}
	if last < a.To-skew { // something else came last, such as a promotion
		return "The incident ended" + when + ", with " + subject(failing) + " drained by " + join(sortedSet(by)) + " and still " + condition
	}
	return "A drain by " + join(sortedSet(by)) + " ended the incident" + when + ", with " + subject(failing) + " still " + condition
}

// drainer names the failover or the actor that created a drain.
func drainer(s *policy.State, c *policy.Control) string {
	if r := drill.FailoverOf(s, c.ID); r != nil {
		return "failover " + r.ID
	}
	return wording.Actor(s, c.Actor)
}
