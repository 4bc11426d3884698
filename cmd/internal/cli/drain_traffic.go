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

// trafficLeft reports whether the verdict shows that a drain's traffic has left, and is safe if wait requires that.
func trafficLeft(v api.Control, wait *drainWait) bool {
	return v.Verdict != nil && (v.Verdict.Result == tail.Safe || (v.Verdict.Result == tail.Quiet && !wait.requireSafe))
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

// trafficWaitText says why drain --until-below is still waiting. Unless live is set, the text changes only in steps of
// ten points, so that it does not flood a log.
func trafficWaitText(v api.Control, live bool) string {
	switch {
	case v.Tail == nil:
		return "waiting: " + notMeasuredText + " (see meridian sidecar and meridian load pull); " + needsAction + " something reports it"
	case live:
		return "waiting: " + verdictText(v) + sourceAdvice(v)
	case v.Verdict == nil || len(v.Verdict.Rows) == 0:
		return "waiting: the traffic has not left"
	}

	switch r := rowOf(v.Verdict.Rows[0]); {
	case v.Verdict.Rows[0].State == tail.Gone:
		return "waiting: " + v.Verdict.Text
	case r.Log == tail.Dropped:
		return "waiting: " + v.Verdict.Rows[0].Problem
	case r.Silent:
		return fmt.Sprintf("waiting: %s is silent", r.Source()) + sourceAdvice(v)
	case v.Verdict.Rows[0].State == tail.Unknown:
		return "waiting: no fresh, complete data for " + r.Endpoint + sourceAdvice(v)
	case r.Before == nil || *r.Before == 0 || r.Rate == nil:
		return "waiting: traffic still arrives, and none was measured before the drain"
	case *r.Rate >= 0.9**r.Before:
		return "waiting: at least 90% of the traffic remains"
	default:
		return fmt.Sprintf("waiting: less than %d%% of the traffic remains", int(*r.Rate / *r.Before * 10)*10+10)
	}
}

// sourceAdvice returns the end of a line about a wait whose first obstacle is a source that is silent or missing, and
// otherwise "".
func sourceAdvice(v api.Control) string {
	if v.Verdict == nil || len(v.Verdict.Rows) == 0 {
		return ""
	}

	switch r := v.Verdict.Rows[0]; {
	case r.Silent:
		return "; " + needsAction + " it reports again, somebody retires it, or its server is down and has a drain of its own"
	case r.Kind == "":
		return "; " + needsAction + " something reports its traffic"
	}
	return ""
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
	closed := v.Window.State == api.WindowStateDrained && v.Action == "drain"
	if v.Tail == nil {
		unsafe := v.Verdict != nil && v.Verdict.Result == tail.Unsafe
		if closed && unsafe && (len(v.Outages) == 0 || len(v.Verdict.ServedThrough) > 0) { // outages have their own lines
			fmt.Fprintln(w, "not safe to power off:", v.Verdict.Text)
		} else if closed && trafficLeft(v, &drainWait{requireSafe: true}) { // all its servers are switched off
			fmt.Fprintln(w, "safe to power off:", v.Verdict.Text)
		} else if closed {
			fmt.Fprintln(w, unmeasuredVerdict(v))
		}
		return
	}

	printRows(w, v)
	c := curveOf(v.Tail)
	if line := c.Sparkline(sparklineWidth); line != "" {
		fmt.Fprintf(w, "0s %s %v\n%s\n", line, v.Tail.ThroughAt.Sub(v.Tail.StartAt), c.Milestones())
	}

	switch {
	case !closed || v.Verdict == nil:
		fmt.Fprintln(w, v.Tail.Text)
	case v.Verdict.Result == tail.Safe:
		fmt.Fprintln(w, "safe to power off:", v.Verdict.Text)
	case v.Verdict.Result == tail.Quiet:
		fmt.Fprintln(w, v.Verdict.Text)
	default:
		fmt.Fprintln(w, "not safe to power off:", v.Verdict.Text)
	}
}
