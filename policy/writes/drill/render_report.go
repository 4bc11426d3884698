package drill

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy"
)

// seePrepare points to the page of the manual about open connections.
const seePrepare = "see /docs/start/prepare on any node"

// summaryRows returns the rows of the table that opens a report's evidence, as label and value.
func summaryRows(v *policy.EvacuationReport) [][2]string {
	list := [][2]string{{"Kind", kindText(v)}, {"Plan", v.Plan}, {"Incident", strings.Join(v.Incidents, ", ")}, {"Targets", strings.Join(v.Targets, ", ")}, {"Started by", v.Actor}, {"Reason", v.Reason}, {"Result", v.Result}, {"Code", v.Code}}
	if missedRTO(v) {
		list[len(list)-2][1] += ", but missed the recovery target"
	}

	list = slices.DeleteFunc(list, func(fact [2]string) bool { return fact[1] == "" })
	if v.Kind == "failover" {
		list = slices.Concat(OutageOf(v).summaryRows(), list)
	}
	if v.Result == "recovered" && len(v.Nodes) > 0 {
		list = append(list, [2]string{"Note", "If a server recovered before cached answers had expired, the last answers below may date from after its return."})
	}

	list = append(list, timeRows(v)...)
	if len(v.Missing) > 0 {
		list = append(list, [2]string{"Incomplete", unconfirmedText(v) + ", so it is unknown when all answers had changed, and when the cached ones expired"})
	}
	if v.RTO > 0 {
		list = append(list, [2]string{"Recovery target", v.RTO.String()})
	}

	switch {
	case v.Kind == "failover":
	case v.Reached > 0:
		list = append(list, [2]string{"Recovery time", RecoveryText(v.Reached, v.RTO) + ", for new connections"})
	case movedClients(v):
		list = append(list, [2]string{"Recovery time", notMeasured})
	}

	list = slices.Concat(list, forecastRows(v), trafficRows(v))
	if movedClients(v) {
		list = append(list, [2]string{"Open connections", "DNS does not move them; " + seePrepare})
	}

	if v.Kind == "failover" {
		return gatherUnmeasured(list)
	}
	return list
}

// kindText says what a report is about.
func kindText(v *policy.EvacuationReport) string {
	switch {
	case v.Kind == KindPractice:
		return "practice run: no traffic was moved, and step times are estimates"
	case v.Result == resultPromoted:
		return "promotion"
	case v.Kind == "failover":
		return "automatic failover"
	}
	return v.Kind
}

// timeRows returns the rows for the times that a report's course does not show.
func timeRows(v *policy.EvacuationReport) (list [][2]string) {
	var clock reportClock // the first time is in UTC
	add := func(name string, at int64) {
		if at != 0 {
			list = append(list, [2]string{name, clock.Format(at)})
			clock = clockOf(v)
		}
	}

	add(originName(v), cmp.Or(v.At.First, v.At.Decided))
	add("All clients back", v.At.Recovered)
	add("Ended", v.At.Ended)
	return list
}

// leadRows returns the rows that stay in view below a report's result.
func leadRows(v *policy.EvacuationReport, c Conclusion) (list [][2]string) {
	if v.Kind == "failover" {
		list = SplitOf(v).summaryRows()
	}
	if v.WithoutPrimary > 0 {
		list = append(list, [2]string{"Without a primary", v.WithoutPrimary.Brief()})
	}

	list = append(list, forcedRows(v)...)
	if len(c.Unchecked) > 0 {
		list = append(list, [2]string{"Not checked", strings.Join(c.Unchecked, "; ")})
	}
	return list
}

// evidenceTitle returns the line behind which a report's evidence is folded.
func evidenceTitle(v *policy.EvacuationReport) string {
	warned := 0
	for _, c := range v.Checks {
		if c.Result == policy.CheckWarn {
			warned++
		}
	}

	if warned == 0 {
		return "Evidence"
	}
	return "Evidence, with " + counted(warned, "warning")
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

	conclusion := Conclude(v)
	for _, sentence := range slices.Concat([]string{conclusion.Result.Text}, conclusion.Warnings, []string{conclusion.Traffic.Text}, v.Summary) {
		if sentence != "" {
			fmt.Fprintf(&b, "%s\n\n", escape(sentence))
		}
	}

	if c := courseOf(v); c != nil {
		fmt.Fprintf(&b, "```text\n%s```\n\n", c)
	}
	if rows := leadRows(v, conclusion); len(rows) > 0 {
		b.WriteString(markdownTable(rows) + "\n")
	}

	fmt.Fprintf(&b, "<details><summary>%s</summary>\n\n%s\n</details>\n", evidenceTitle(v), markdownEvidence(v))
	if v.Cut {
		b.WriteString("\nSome details were omitted to keep this report within its size limit.\n")
	}
	return b.String()
}

// markdownTable renders labels and values.
func markdownTable(rows [][2]string) string {
	var b strings.Builder
	b.WriteString("| | |\n|---|---|\n")
	for _, row := range rows {
		fmt.Fprintf(&b, "| %s | %s |\n", escape(row[0]), escape(row[1]))
	}
	return b.String()
}

// markdownEvidence renders the folded part of a report.
func markdownEvidence(v *policy.EvacuationReport) string {
	var b strings.Builder
	b.WriteString(markdownTable(summaryRows(v)))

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
		b.WriteString("\n## Nodes (" + clock.Label + ")\n\n| node | answers changed | largest TTL | cached answers expired | last answer with a target | test queries answered | last test answer with a target |\n|---|---|---|---|---|---|---|\n")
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
		fmt.Fprintf(&b, "\n## Checks that passed: %d\n\n", len(passed))
		for _, c := range passed {
			fmt.Fprintf(&b, "- %s: %s\n", escape(c.Name), escape(c.Text))
		}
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

var reportTemplate = template.Must(template.New("report").Funcs(template.FuncMap{
	"cells": nodeCells,
	"add":   func(a float64, b float64) float64 { return a + b }, "number": func(f float64) string { return fmt.Sprintf("%.1f", f) },
}).Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><title>{{.V.Title}} ({{.V.ID}})</title>
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>
body{font:15px/1.5 system-ui,sans-serif;color:#1a1d21;background:#fff;max-width:60em;margin:2em auto;padding:0 1em;overflow-wrap:break-word}
h1{font-size:1.6em}h2{font-size:1.2em;margin-top:2em}
table{border-collapse:collapse;width:100%}td,th{text-align:left;vertical-align:top;padding:.25em .75em .25em 0;border-bottom:1px solid #e3e6ea}
th{font-weight:600;white-space:nowrap}.wide th{white-space:normal}.ok{color:#17663a}.warn{color:#8a5a00}.fail{color:#a4161a}
svg{width:100%;height:auto}svg text{font:12px system-ui,sans-serif;fill:#1a1d21}rect{fill:#2b6cb0}rect.failed{fill:#a4161a}rect.skipped{fill:#9aa2ab}rect.would{fill:#90b4dc}
.lead{border-left:5px solid #76808c;padding:.1em 0 .1em 1em;margin:1.2em 0}.lead p{margin:.4em 0}.lead .result{font-size:1.25em;font-weight:600}
.lead.is-ok{border-color:#009e73}.lead.is-warn{border-color:#d08700}.lead.is-fail{border-color:#d1490c}
.course{margin:1.5em 0;print-color-adjust:exact;-webkit-print-color-adjust:exact}.course div{display:grid;grid-template-columns:20em 7em 1fr;column-gap:1em;line-height:2em}
.course b{text-align:right;font-weight:inherit;white-space:nowrap}.course .cached{font-weight:600}.course .target,.course .out{color:#586574}
.lane{position:relative;min-height:1em;border-left:1px solid #9aa2ab}.lane i{position:absolute;top:25%;height:50%;min-width:3px;border-radius:2px}
.failing i{background:#10202e}.cached i{background:#0072b2}.out i{background:#c3cad2}.lane i.cut{background:linear-gradient(90deg,#c3cad2 70%,#fff)}
.lane u{position:absolute;top:0;bottom:0;border-left:2px solid #586574}.target .lane i{top:50%;height:0;border-top:2px dotted #586574}
summary{cursor:pointer;font-weight:600;margin:1.5em 0 .5em}.wide{overflow-x:auto}
@media (max-width:40em){.course div{grid-template-columns:1fr auto}.lane{grid-column:1/-1;height:1.4em}.start .lane{display:none}th{white-space:normal}}
@media print{details::details-content{content-visibility:visible}.wide{overflow:visible}}
</style></head><body>
<h1>{{.V.Title}} <small>{{.V.ID}}</small></h1>
{{with .Conclusion}}<div class="lead is-{{or .Result.Grade "neutral"}}"><p class="result">{{.Result.Text}}</p>
{{range .Warnings}}<p class="warn">{{.}}</p>
{{end}}{{if .Traffic.Text}}<p{{if eq .Traffic.Grade "warn"}} class="warn"{{end}}>{{.Traffic.Text}}</p>{{end}}</div>{{end}}
{{range .V.Summary}}<p>{{.}}</p>
{{end}}{{with .Course}}<div class="course">{{range .Stages}}
<div class="{{.Kind}}"><span>{{.Name}}</span> <b>{{.Time}}</b><span class="lane">{{if .Known}}<i{{if .Cut}} class="cut"{{end}} style="left:{{number .Left}}%;width:{{number .Width}}%"></i>{{end}}{{with $.Course.Target}}<u style="left:{{number .}}%"></u>{{end}}</span></div>{{end}}
</div>{{end}}
{{with .Lead}}<table>{{range .}}<tr><th>{{index . 0}}</th><td>{{index . 1}}</td></tr>{{end}}</table>{{end}}
<details><summary>{{.Evidence}}</summary>
<table>{{range .Facts}}<tr><th>{{index . 0}}</th><td>{{index . 1}}</td></tr>{{end}}</table>
{{if .Bars}}<h2>Steps</h2>
<svg viewBox="0 0 800 {{number .Height}}" role="img" aria-label="The steps over time">{{range .Bars}}
<text x="0" y="{{number (add .Y 15)}}">{{.Name}}</text><rect class="{{.Class}}" x="{{number .X}}" y="{{number (add .Y 4)}}" width="{{number .Width}}" height="14"><title>{{.Title}}</title></rect>{{end}}
</svg>{{end}}
{{with .Tail}}<h2>Traffic at the targets</h2>
<svg viewBox="0 0 800 160" role="img" aria-label="Traffic as a share of its rate before, over time">
<text x="0" y="14">{{.Top}}</text><text x="0" y="140">0%</text><text x="50" y="156">0s</text><text x="790" y="156" text-anchor="end">{{.Length}}</text>
<path d="M50 10V140H790" fill="none" stroke="#9aa2ab"/><path d="{{.Path}}" fill="none" stroke="#2b6cb0" stroke-width="2"/>
</svg>
{{end}}{{if .Shown}}<h2>Checks</h2><table>{{range .Shown}}<tr><th class="{{.Result}}">{{.Result}}</th><td>{{.Name}}</td><td>{{.Text}}</td></tr>{{end}}</table>{{end}}
{{with .Passed}}<h2>Checks that passed: {{len .}}</h2><table>{{range .}}<tr><th>{{.Name}}</th><td>{{.Text}}</td></tr>{{end}}</table>{{end}}
{{if .V.Nodes}}<h2>Nodes ({{.Clock.Label}})</h2><div class="wide"><table><tr><th>node</th><th>answers changed</th><th>largest TTL</th><th>cached answers expired</th><th>last answer with a target</th><th>test queries answered</th><th>last test answer with a target</th></tr>{{range .V.Nodes}}<tr><th>{{.Node}}</th>{{range cells $.Clock .}}<td>{{.}}</td>{{end}}</tr>{{end}}</table></div>{{end}}
{{if .V.Timeline}}<h2>Timeline ({{.Clock.Label}})</h2><table>{{range .V.Timeline}}<tr><th>{{$.Clock.Format .At}}</th><td>{{.Phase}}</td><td>{{.Text}}</td></tr>{{end}}</table>{{end}}
</details>
{{if .V.Cut}}<p>Some details were omitted to keep this report within its size limit.</p>{{end}}
</body></html>
`))

// HTML renders a report as a self-contained page without scripts.
func HTML(v *policy.EvacuationReport) (string, error) {
	v = displayCopy(v)
	list := chartBars(v)
	shown, passed := foldChecks(v)
	conclusion := Conclude(v)

	var b strings.Builder
	err := reportTemplate.Execute(&b, map[string]any{
		"V": v, "Conclusion": conclusion, "Course": courseOf(v), "Lead": leadRows(v, conclusion), "Evidence": evidenceTitle(v),
		"Facts": summaryRows(v), "Clock": clockOf(v), "Shown": shown, "Passed": passed,
		"Bars": list, "Tail": drawTail(v.Tail), "Height": float64(len(list)*rowHeight + 4),
	})
	return b.String(), err
}
