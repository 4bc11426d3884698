package web

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListReports responds with summaries of the drill and failover reports, newest first.
func (s *server) ListReports(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	var all []policy.EvacuationReport
	for _, v := range state.Reports.All {
		all = append(all, v)
	}

	slices.SortFunc(all, func(a, b policy.EvacuationReport) int {
		return cmp.Or(cmp.Compare(b.At.Ended, a.At.Ended), strings.Compare(b.ID, a.ID))
	})

	for f.from != "" && len(all) > 0 && all[0].ID != f.from {
		all = all[1:]
	}

	wanted := f.planMatcher(state)
	all, more := firstMatches(all, f.limit, func(v *policy.EvacuationReport) bool {
		return f.wantsKindOf(v) && (!f.measured || v.Reached > 0) && wanted(v.Plan)
	})

	list := api.ReportList{Items: []api.Report{}, More: more, Full: state.Reports.Len() >= policy.MaxReports}
	for i := range all {
		practice := isPractice(state, &all[i])
		all[i].Checks = nil
		all[i].Steps = nil
		all[i].Tail = nil
		all[i].Summary = nil

		// The timings depend on when an outage began.
		all[i].Timeline = slices.DeleteFunc(slices.Clone(all[i].Timeline), func(n policy.DrillNote) bool { return n.Phase != drill.CodeOutage })
		item := s.renderReport(&all[i], practice)
		item.Timeline = s.renderNotes(nil)
		if f.brief {
			item.Nodes = nil
			item.Verdict = nil
			item.Residual = nil
		}
		list.Items = append(list.Items, item)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// GetReport responds with a report as JSON, Markdown, HTML or JUnit XML.
func (s *server) GetReport(c *gin.Context, id string) {
	state := s.cfg.Node.State()
	v, ok := state.Reports.Get(id)
	if !ok {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no report %q; a report appears shortly after its run ends", id))
		return
	}

	media, ok := s.negotiate(c, mediaJSON, mediaMarkdown, mediaHTML, mediaXML)
	if !ok {
		return
	}

	setVersionHeaders(c, state, state.Revision)
	switch media {
	case mediaMarkdown:
		c.Data(http.StatusOK, mediaMarkdown+"; charset=utf-8", []byte(drill.Markdown(s.reportForDisplay(state, v))))
	case mediaHTML, mediaXML:
		render := drill.HTML
		if media == mediaXML {
			render = drill.JUnit
		}

		text, err := render(s.reportForDisplay(state, v))
		if err != nil {
			s.writeError(c, err)
			return
		}
		c.Data(http.StatusOK, media+"; charset=utf-8", []byte(text))
	default:
		report := s.renderReport(&v, isPractice(state, &v))
		report.Conclusion = renderConclusion(drill.Conclude(s.reportForDisplay(state, v)))
		s.writeJSON(c, http.StatusOK, report)
	}
}

// findingTones gives the tone for each grade of a finding.
var findingTones = map[string]api.EndpointState{policy.CheckOK: "up", policy.CheckWarn: "degraded", policy.CheckFail: "down", "": "unknown"}

// renderConclusion converts a report's conclusion to its API form.
func renderConclusion(c drill.Conclusion) *api.ReportConclusion {
	out := &api.ReportConclusion{
		Result:   api.ReportFinding{Text: c.Result.Text, Tone: findingTones[c.Result.Grade]},
		Warnings: c.Warnings, Unchecked: c.Unchecked,
	}
	if c.Traffic.Text != "" {
		out.Traffic = &api.ReportFinding{Text: c.Traffic.Text, Tone: findingTones[c.Traffic.Grade]}
	}
	return out
}

// renderReport converts the report of a drill or failover to its API form.
func (s *server) renderReport(v *policy.EvacuationReport, practice bool) api.Report {
	out := api.Report{
		Id: v.ID, Kind: api.ReportKind(v.Kind), Title: v.Title, Drill: v.Drill, Plan: v.Plan, Targets: v.Targets, Result: v.Result, Code: v.Code, Problem: s.displayRun(v.Problem), Actor: v.Actor, ActorName: s.actorName(v.Actor),
		Reason: v.Reason, Missing: v.Missing, Summary: datedSummary(v), Incidents: v.Incidents,
		Practice: practice, Met: v.Met, Cut: v.Cut, Steps: s.renderSteps(v.Steps), Checks: s.renderChecks(v.Checks), Timeline: s.renderNotes(v.Timeline),
		At: api.ReportTimes{Decided: clockTime(v.At.Decided), Committed: clockTime(v.At.Committed), Published: clockTime(v.At.Published), Closed: clockTime(v.At.Closed), Restored: clockTime(v.At.Restored),
			Recovered: clockTime(v.At.Recovered), Ended: clockTime(v.At.Ended), First: clockTime(v.At.First)},
	}
	if drill.TargetResult(v) == drill.TargetNotMeasured { // the time may hold for only some clients
		out.Met = nil
	}

	for _, n := range v.Nodes {
		out.Nodes = append(out.Nodes, api.ReportNode{
			Node: n.Node, Reachable: n.Reachable, PublishedAt: clockTime(n.Published), MaxTTL: int(n.MaxTTL), ClosesAt: clockTime(n.Closes), LastAnswerAt: clockTime(n.LastNamed),
			Asked: n.Asked, Answered: n.Answered, LastSeenAt: clockTime(n.LastSeen),
		})
	}

	if v.Real {
		out.Kind, out.Real = "failover", true
	}

	out.Tail = renderTail(v.Tail)
	if verdict, ok := drill.TrafficVerdict(v); ok {
		out.Verdict = renderVerdict(verdict)
		out.Verdict.ServedThrough = v.ServedThrough
	}
	if v.Kind == "failover" {
		out.Outage = renderOutage(drill.OutageOf(v))
		out.Outage.Split = renderSplit(drill.SplitOf(v))
	}
	if r := drill.ResidualOf(v); r != nil {
		out.Residual = &api.ReportResidual{Clients: r.Clients, Count: r.Count, Top: renderResiduals(r.Top, time.Unix(0, v.At.Closed))}
	}
	if v.RTO > 0 {
		out.Rto = v.RTO.String()
	}
	if v.WithoutPrimary > 0 {
		out.WithoutPrimary = v.WithoutPrimary.String()
	}
	if v.Reached > 0 {
		out.Achieved = v.Reached.String()
	}

	return out
}

// renderOutage converts the timings of a failover's outage to their API form.
func renderOutage(o drill.Outage) *api.ReportOutage {
	text := func(d *time.Duration) string {
		if d == nil {
			return ""
		}
		return d.Round(time.Millisecond).String()
	}
	return &api.ReportOutage{
		Total: text(o.Total), AtLeast: o.AtLeast, Recovered: o.Recovered, Detection: text(o.Detection), Publication: text(o.Publication), Caches: text(o.Caches),
	}
}

// renderSplit converts a failover's split, which may be nil, to its API form.
func renderSplit(s *drill.Split) *api.ReportSplit {
	if s == nil {
		return nil
	}

	out := &api.ReportSplit{Prompt: s.Prompt, Lost: s.Lost, MovedText: s.MovedText(), LostText: s.LostText()}
	if s.Moved != nil {
		out.Moved = s.Moved.Round(time.Millisecond).String()
	}
	return out
}

// renderChecks converts a drill's preflight checks to their API form.
func (s *server) renderChecks(checks []policy.DrillCheck) []api.DrillCheck {
	list := []api.DrillCheck{}
	for _, k := range checks {
		list = append(list, api.DrillCheck{Name: k.Name, Result: api.DrillCheckResult(k.Result), Text: s.displayRun(k.Text), Code: k.Why.GetCode(), Forecast: renderForecast(k.Forecast)})
	}
	return list
}

// renderNotes converts a drill's timeline to its API form.
func (s *server) renderNotes(notes []policy.DrillNote) []api.DrillNote {
	list := []api.DrillNote{}
	for _, n := range notes {
		list = append(list, api.DrillNote{At: clockTime(n.At), Phase: n.Phase, Text: s.displayRun(n.Text), Code: n.Why.GetCode()})
	}
	return list
}

// isPractice reports whether a report is from a practice run. Reports outlive runs, so the steps count too.
func isPractice(state *policy.State, v *policy.EvacuationReport) bool {
	run, _ := state.Drills.Get(v.Drill)
	return run.Practice || slices.ContainsFunc(v.Steps, func(st policy.DrillStepRun) bool { return st.State == policy.StepPracticed })
}

// datedSummary returns a report's summary. That of a real failover describes its drains, which may have ended since.
func datedSummary(v *policy.EvacuationReport) []string {
	if !v.Real || len(v.Summary) == 0 {
		return v.Summary
	}
	return slices.Concat([]string{"When the run ended: " + v.Summary[0]}, v.Summary[1:])
}

// reportForDisplay returns a copy of a report that has names in place of token IDs, and marks a practice run.
func (s *server) reportForDisplay(state *policy.State, v policy.EvacuationReport) *policy.EvacuationReport {
	if isPractice(state, &v) {
		v.Kind = "practice"
	}

	v.Actor, v.Problem = s.displayName(v.Actor), s.displayRun(v.Problem)
	v.Summary = datedSummary(&v)
	v.Checks = slices.Clone(v.Checks)
	v.Steps = slices.Clone(v.Steps)
	v.Timeline = slices.Clone(v.Timeline)

	for i := range v.Checks {
		v.Checks[i].Text = s.displayRun(v.Checks[i].Text)
	}

	for i := range v.Steps {
		v.Steps[i].Problem = s.displayRun(v.Steps[i].Problem)
		v.Steps[i].ForcedBy = s.displayName(v.Steps[i].ForcedBy)
	}

	for i := range v.Timeline {
		v.Timeline[i].Text = s.displayRun(v.Timeline[i].Text)
	}
	return &v
}
