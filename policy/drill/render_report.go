package drill

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
)

// seePrepare points to the page of the manual about open connections.
const seePrepare = "see /docs/start/prepare on any node"

// summaryRows returns the rows of the table at the top of a report, as label and value.
func summaryRows(v *policy.EvacuationReport) [][2]string {
	list := [][2]string{{"Kind", v.Kind}, {"Plan", v.Plan}, {"Incident", strings.Join(v.Incidents, ", ")}, {"Targets", strings.Join(v.Targets, ", ")}, {"Started by", v.Actor}, {"Reason", v.Reason}, {"Result", v.Result}}
	list = slices.DeleteFunc(list, func(fact [2]string) bool { return fact[1] == "" })
	if missedRTO(v) {
		list[len(list)-1][1] += ", but missed the recovery target"
	}
	if v.Kind == "failover" {
		list = slices.Concat(SplitOf(v).summaryRows(), OutageOf(v).summaryRows(), list)
	}
	if v.Result == "recovered" && len(v.Nodes) > 0 {
		list = append(list, [2]string{"Note", "If a target recovered within its TTL window, the last answers below may date from after its return."})
	}

	if v.Code != "" {
		list = append(list, [2]string{"Why", v.Code + ": " + v.Problem})
	} else if v.Problem != "" {
		list = append(list, [2]string{"Why", v.Problem})
	}

	first := "First failed probe"
	if v.Drill != "" {
		first = "Outage began"
	}

	var clock reportClock // the first time is in UTC
	for _, t := range []struct {
		name string
		at   int64
	}{
		{first, v.At.First}, {"Decided", v.At.Decided}, {"Committed", v.At.Committed}, {"Published everywhere", v.At.Published},
		{"TTL window closed", v.At.Closed}, {"Restored", v.At.Restored}, {"Recovered", v.At.Recovered}, {"Ended", v.At.Ended},
	} {
		if t.at != 0 {
			list = append(list, [2]string{t.name, clock.Format(t.at)})
			clock = clockOf(v)
		}
	}

	if len(v.Missing) > 0 {
		list = append(list, [2]string{"Incomplete", unconfirmedText(v) + ", which may have served old answers; the publication time and the end of the TTL window are unknown"})
	}
	if v.RTO > 0 {
		list = append(list, [2]string{"Recovery target (RTO)", v.RTO.String()})
	}

	recovery := "Recovery time"
	if v.Kind == "failover" {
		recovery = "Decision to closed window"
	}

	if v.Reached == 0 && v.At.Decided != 0 && v.Kind == "drill" {
		list = append(list, [2]string{recovery, notMeasured})
	} else if v.Reached > 0 {
		reached := RecoveryText(v.Reached, v.RTO)
		switch {
		case v.Met == nil:
		case *v.Met:
			reached += " (target met)"
		default:
			reached += " (target missed)"
		}
		list = append(list, [2]string{recovery, reached})
	}

	if v.WithoutPrimary > 0 {
		list = append(list, [2]string{"Without a primary", v.WithoutPrimary.Brief()})
	}

	list = append(list, forcedRows(v)...)
	list = append(list, uncheckedRows(v)...)
	list = append(list, forecastRows(v)...)
	list = append(list, tailRows(v)...)
	if r := ResidualOf(v); r != nil {
		text := "no traffic to the targets appears in the submitted observations"
		if r.Clients > 0 {
			text = fmt.Sprintf("%d client networks connected %d times", r.Clients, r.Count)
			for _, one := range r.Top {
				text += fmt.Sprintf("; %s %d times to %s", one.Client, one.Count, one.To)
			}
			text += ". DNS does not move open connections; " + seePrepare
		}
		list = append(list, [2]string{"Traffic after the TTL window", text})
	} else if v.At.Closed != 0 {
		list = append(list, [2]string{"Traffic after the TTL window", notMeasured + ": no logs were sent that cover the targets in this period"})
	}
	if ResidualOf(v) == nil && v.Kind == "drill" && v.At.Decided != 0 {
		list = append(list, [2]string{"Open connections", notMeasured + ", and the recovery time is for new ones; " + seePrepare})
	} else if v.Reached > 0 {
		list = append(list, [2]string{"Open connections", "the times above are for new ones; " + seePrepare})
	}

	if v.Kind == "failover" {
		return gatherUnmeasured(list)
	}
	return resultFirst(list)
}

// uncheckedRows returns the row of a report's summary that says what the drill did not check, if it has one.
func uncheckedRows(v *policy.EvacuationReport) [][2]string {
	var texts []string
	for _, c := range v.Checks {
		if IsUnchecked(c.Name) {
			texts = append(texts, c.Text)
		}
	}

	if texts == nil {
		return nil
	}
	return [][2]string{{"Not checked", strings.Join(texts, "; ")}}
}

// unconfirmedText explains why a report is incomplete.
func unconfirmedText(v *policy.EvacuationReport) string {
	var unreachable, behind, parts []string
	for _, name := range v.Missing {
		if slices.ContainsFunc(v.Nodes, func(n policy.EvacuationNode) bool { return n.Node == name && n.Reachable }) {
			behind = append(behind, name)
		} else {
			unreachable = append(unreachable, name)
		}
	}

	if len(unreachable) > 0 {
		parts = append(parts, "could not reach "+strings.Join(unreachable, ", "))
	}
	if len(behind) > 0 {
		parts = append(parts, "the removal was not confirmed by "+strings.Join(behind, ", "))
	}
	return strings.Join(parts, ", and ")
}

// escape makes text literal in a Markdown heading or table cell, so that it cannot form a link, an image or other markup.
func escape(text string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case unicode.IsControl(r):
			b.WriteByte(' ')
		case r == '<':
			b.WriteString("&lt;")
		case strings.ContainsRune("\\`*_~[]|&$", r), strings.HasPrefix(text[i:], "://"):
			b.WriteString("\\" + string(r))
		default:
			b.WriteRune(r)
		}
	}

	return b.String()
}

// Markdown renders a report as Markdown, for pasting into a ticket.
func Markdown(v *policy.EvacuationReport) string {
	v = displayCopy(v)
	var b strings.Builder
	fmt.Fprintf(&b, "# %s (%s)\n\n", escape(v.Title), escape(v.ID))
	for _, sentence := range leadSentences(v) {
		fmt.Fprintf(&b, "%s\n\n", escape(sentence))
	}

	b.WriteString("| | |\n|---|---|\n")
	for _, f := range summaryRows(v) {
		fmt.Fprintf(&b, "| %s | %s |\n", f[0], escape(f[1]))
	}

	if c := v.Tail; c != nil && len(c.Points) > 1 {
		fmt.Fprintf(&b, "\n## Traffic at the targets\n\n`0s %s %s`\n", c.Sparkline(60), tailLength(c))
	}

	shown, passed := foldChecks(v)
	if len(shown) > 0 {
		b.WriteString("\n## Checks\n\n| result | check | |\n|---|---|---|\n")
		for _, c := range shown {
			fmt.Fprintf(&b, "| %s | %s | %s |\n", escape(c.Result), escape(c.Name), escape(c.Text))
		}
	}

	clock := clockOf(v)
	if len(v.Nodes) > 0 {
		b.WriteString("\n## Nodes (" + clock.Label + ")\n\n| node | published | largest TTL | window closed | last answer with a target | test queries answered | last test answer with a target |\n|---|---|---|---|---|---|---|\n")
		for _, n := range v.Nodes {
			fmt.Fprintf(&b, "| %s | %s |\n", escape(n.Node), strings.Join(nodeCells(clock, n), " | "))
		}
	}

	if len(v.Timeline) > 0 {
		b.WriteString("\n## Timeline (" + clock.Label + ")\n\n| at | phase | |\n|---|---|---|\n")
		for _, n := range v.Timeline {
			fmt.Fprintf(&b, "| %s | %s | %s |\n", clock.Format(n.At), escape(n.Phase), escape(n.Text))
		}
	}

	if len(passed) > 0 {
		fmt.Fprintf(&b, "\n<details><summary>Checks that passed: %d</summary>\n\n", len(passed))
		for _, c := range passed {
			fmt.Fprintf(&b, "- %s: %s\n", escape(c.Name), escape(c.Text))
		}
		b.WriteString("\n</details>\n")
	}

	if v.Cut {
		b.WriteString("\nSome details were omitted to keep this report within its size limit.\n")
	}
	return b.String()
}

// nodeCells returns the columns that follow the name in a node's table row.
func nodeCells(clock reportClock, n policy.EvacuationNode) []string {
	row := []string{clock.Format(n.Published), fmt.Sprintf("%d s", n.MaxTTL), clock.Format(n.Closes), clock.Format(n.LastNamed), notMeasured, notMeasured}
	if n.Published == 0 {
		copy(row, []string{"not confirmed", notMeasured, notMeasured, notMeasured})
	}
	if !n.Reachable {
		row[0] = "unreachable"
	}
	if n.Asked > 0 {
		row[4] = fmt.Sprintf("%d of %d", n.Answered, n.Asked)
	}
	if n.Answered > 0 {
		row[5] = clock.Format(n.LastSeen)
	}

	return row
}

// chartBar is one step in a report's Gantt chart, in SVG units.
type chartBar struct {
	Name, Class, Title string
	X, Y, Width        float64
}

// Dimensions of the Gantt chart, in SVG units.
const (
	chartWidth = 800
	labelWidth = 160
	rowHeight  = 22
)

// chartBars lays out a report's steps as a Gantt chart.
func chartBars(v *policy.EvacuationReport) (list []chartBar) {
	first, last := int64(0), int64(0)
	steps := v.Steps
	if v.Kind == "failover" {
		steps = failoverSteps(v.At)
	}

	for i := range steps {
		st := &steps[i]
		if st.StartedAt == 0 {
			continue
		}
		if first == 0 || st.StartedAt < first {
			first = st.StartedAt
		}
		last = max(last, st.StartedAt, st.EndedAt)
	}

	span := float64(max(last-first, 1))
	for i := range steps {
		st := &steps[i]
		if st.StartedAt == 0 {
			continue
		}
		width := float64(max(st.EndedAt-st.StartedAt, 0)) / span * (chartWidth - labelWidth - 10)
		list = append(list, chartBar{
			Name: st.Name, Class: st.State, Title: fmt.Sprintf("%s, %s to %s: %s", st.Name, formatTime(st.StartedAt), formatTime(st.EndedAt), st.State),
			X: labelWidth + float64(st.StartedAt-first)/span*(chartWidth-labelWidth-10), Y: float64(len(list) * rowHeight), Width: max(width, 2),
		})
	}

	return list
}

// failoverSteps converts the phases of a failover to steps, for the chart.
func failoverSteps(at policy.EvacuationTimes) (list []policy.DrillStepRun) {
	for _, s := range []struct {
		name     string
		from, to int64
	}{{"detection", at.First, at.Decided}, {"publication", at.Decided, at.Published}, {"TTL window", at.Published, at.Closed}, {"out of service", at.Closed, at.Restored}} {
		if s.from != 0 && s.to >= s.from {
			list = append(list, policy.DrillStepRun{DrillStep: policy.DrillStep{Name: s.name}, State: policy.StepDone, StartedAt: s.from, EndedAt: s.to})
		}
	}
	return list
}

var reportTemplate = template.Must(template.New("report").Funcs(template.FuncMap{
	"missed": missedRTO, "cells": nodeCells,
	"add": func(a float64, b float64) float64 { return a + b }, "number": func(f float64) string { return fmt.Sprintf("%.1f", f) },
}).Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>{{.V.Title}} ({{.V.ID}})</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>
body{font:15px/1.5 system-ui,sans-serif;color:#1a1d21;background:#fff;max-width:60em;margin:2em auto;padding:0 1em}
h1{font-size:1.6em}h2{font-size:1.2em;margin-top:2em}
table{border-collapse:collapse;width:100%}td,th{text-align:left;vertical-align:top;padding:.25em .75em .25em 0;border-bottom:1px solid #e3e6ea}
th{font-weight:600;white-space:nowrap}.ok{color:#17663a}.warn{color:#8a5a00}.fail{color:#a4161a}
svg{width:100%;height:auto}svg text{font:12px system-ui,sans-serif;fill:#1a1d21}rect{fill:#2b6cb0}rect.failed{fill:#a4161a}rect.skipped{fill:#9aa2ab}rect.would{fill:#90b4dc}
</style></head><body>
<h1>{{.V.Title}} <small>{{.V.ID}}</small></h1>
{{range $i, $_ := .Lead}}<p{{if missed $.V}} class="fail"{{end}}>{{if and $.V.Drill (eq $i 0)}}<strong>{{.}}</strong>{{else}}{{.}}{{end}}</p>
{{end}}<table>{{range .Facts}}<tr><th>{{index . 0}}</th><td>{{index . 1}}</td></tr>{{end}}</table>
{{if .Bars}}<h2>Steps</h2>
<svg viewBox="0 0 800 {{number .Height}}" role="img" aria-label="The steps over time">{{range .Bars}}
<text x="0" y="{{number (add .Y 15)}}">{{.Name}}</text><rect class="{{.Class}}" x="{{number .X}}" y="{{number (add .Y 4)}}" width="{{number .Width}}" height="14"><title>{{.Title}}</title></rect>{{end}}
</svg>{{end}}
{{with .Tail}}<h2>Traffic at the targets</h2>
<svg viewBox="0 0 800 160" role="img" aria-label="Traffic as a share of its rate before, over time">
<text x="0" y="14">{{.Top}}</text><text x="0" y="140">0%</text><text x="50" y="156">0s</text><text x="790" y="156" text-anchor="end">{{.Length}}</text>
<path d="M50 10V140H790" fill="none" stroke="#9aa2ab"/><path d="{{.Path}}" fill="none" stroke="#2b6cb0" stroke-width="2"/>
</svg>
{{end}}{{if .V.Checks}}<h2>Checks</h2><table>{{range .Shown}}<tr><th class="{{.Result}}">{{.Result}}</th><td>{{.Name}}</td><td>{{.Text}}</td></tr>{{end}}</table>{{end}}
{{with .Passed}}<details><summary>Checks that passed: {{len .}}</summary><table>{{range .}}<tr><th>{{.Name}}</th><td>{{.Text}}</td></tr>{{end}}</table></details>{{end}}
{{if .V.Nodes}}<h2>Nodes ({{.Clock.Label}})</h2><table><tr><th>node</th><th>published</th><th>largest TTL</th><th>window closed</th><th>last answer with a target</th><th>test queries answered</th><th>last test answer with a target</th></tr>{{range .V.Nodes}}<tr><th>{{.Node}}</th>{{range cells $.Clock .}}<td>{{.}}</td>{{end}}</tr>{{end}}</table>{{end}}
{{if .V.Timeline}}<h2>Timeline ({{.Clock.Label}})</h2><table>{{range .V.Timeline}}<tr><th>{{$.Clock.Format .At}}</th><td>{{.Phase}}</td><td>{{.Text}}</td></tr>{{end}}</table>{{end}}
{{if .V.Cut}}<p>Some details were omitted to keep this report within its size limit.</p>{{end}}
</body></html>
`))

// HTML renders a report as a self-contained page without scripts.
func HTML(v *policy.EvacuationReport) (string, error) {
	v = displayCopy(v)
	list := chartBars(v)
	shown, passed := foldChecks(v)

	var b strings.Builder
	err := reportTemplate.Execute(&b, map[string]any{
		"V": v, "Lead": leadSentences(v), "Facts": summaryRows(v), "Clock": clockOf(v), "Shown": shown, "Passed": passed,
		"Bars": list, "Tail": drawTail(v.Tail), "Height": float64(len(list)*rowHeight + 4),
	})
	return b.String(), err
}
