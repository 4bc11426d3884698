package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// notMeasuredText describes a closed TTL window when nothing measures the target's traffic.
const notMeasuredText = "DNS caches have expired; traffic not measured"

// sparklineWidth is the most characters in a drawn tail.
const sparklineWidth = 60

// maxPrintedRows is the most rows in the table of a verdict.
const maxPrintedRows = 20

// curveOf converts a tail from its API form. It returns nil for nil.
func curveOf(t *api.Tail) *tail.Curve {
	if t == nil {
		return nil
	}
	c := &tail.Curve{Source: t.Source, Before: t.Before, Rate: t.Rate, Problem: t.Problem, Gone50: t.Gone50, Gone90: t.Gone90, Gone99: t.Gone99}
	for _, p := range t.Points {
		c.Points = append(c.Points, tail.Point{From: p.From, To: p.To, Share: p.Share})
	}
	return c
}

// verdictText returns the reasons for a drain's verdict.
func verdictText(v api.Control) string {
	if v.Verdict == nil {
		return curveOf(v.Tail).String()
	}
	return v.Verdict.Text
}

// unmeasuredVerdict describes a drain whose TTL window has closed, and whose traffic nothing measures.
func unmeasuredVerdict(v api.Control) string {
	parts := []string{notMeasuredText}
	if v.Verdict != nil {
		parts = append(parts, v.Verdict.Bypasses...)
	}
	return strings.Join(parts, "; ")
}

// rowOf converts a verdict's row from its API form.
func rowOf(r api.TrafficRow) tail.Row {
	return tail.Row{Endpoint: r.Endpoint, Kind: r.Kind, Target: r.Target, Log: r.Log, Before: r.Before, Rate: r.Rate, Age: r.Age, Complete: r.Complete, Silent: r.Silent}
}

// printRows prints the table of a drain's verdict, if any source has reported, and how to forget the silent ones.
func printRows(w io.Writer, v api.Control) {
	if v.Verdict == nil || v.Tail == nil {
		return
	}

	var cells [][]string
	var silent []string
	for _, r := range v.Verdict.Rows[:min(len(v.Verdict.Rows), maxPrintedRows)] {
		row := rowOf(r)
		cells = append(cells, row.Cells(tail.Limit{Share: v.Verdict.Below, Floor: v.Verdict.Floor}))
		if r.Silent && !slices.Contains(silent, r.Source) {
			silent = append(silent, r.Source)
		}
	}

	cmdutil.PrintTable(w, tail.Heading, cells)
	if more := len(v.Verdict.Rows) - len(cells) + v.Verdict.More; more > 0 {
		fmt.Fprintf(w, "Rows not shown: %d.\n", more)
	}
	for _, id := range silent {
		fmt.Fprintln(w, "If the silent source is retired:", forgetCommandLine(id))
	}
}

// printTail prints how the traffic at a control's target has left and, once the TTL window has closed, whether the
// target is safe to power off.
func printTail(w io.Writer, v api.Control) {
	printTraffic(w, v)
	if line := verdictLine(v); line != "" {
		fmt.Fprintln(w, line)
	}
}

// printTraffic prints the table and the curve of the traffic at a control's target, if that is measured.
func printTraffic(w io.Writer, v api.Control) {
	if v.Tail == nil {
		return
	}

	printRows(w, v)
	c := curveOf(v.Tail)
	if line := c.Sparkline(sparklineWidth); line != "" {
		fmt.Fprintf(w, "0s %s %v\n%s\n", line, v.Tail.ThroughAt.Sub(v.Tail.StartAt), c.Milestones())
	}
}

// verdictLine returns the last line of printTail, or "" if there is nothing to say.
func verdictLine(v api.Control) string {
	closed := v.Window.State == api.WindowStateDrained && v.Action == "drain"
	switch {
	case !closed && v.Tail == nil:
		return ""
	case v.Tail != nil && (!closed || v.Verdict == nil):
		return v.Tail.Text
	case hasResult(v, tail.Safe):
		return "safe to power off: " + v.Verdict.Text
	case v.Tail == nil && (!hasResult(v, tail.Unsafe) || (len(v.Outages) > 0 && len(v.Verdict.ServedThrough) == 0)): // outages have their own lines
		return unmeasuredVerdict(v)
	case hasResult(v, tail.Quiet):
		return v.Verdict.Text
	}
	return "not safe to power off: " + v.Verdict.Text
}

// hasResult reports whether a drain has a verdict with the given result.
func hasResult(v api.Control, result string) bool {
	return v.Verdict != nil && v.Verdict.Result == result
}
