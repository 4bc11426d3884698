package drillcmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// printConclusion prints what a drill's report leads with, and how to read the rest.
func printConclusion(out io.Writer, report *api.Report) {
	c := drill.Conclude(storedReport(report))
	result := c.Result.Text
	rest, saysDone := strings.CutPrefix(result, "Done")
	switch {
	case report.Result != policy.DrillDone:
	case report.Practice:
		result = fmt.Sprintf("Practice run %s is done. No traffic was moved.", report.Id)
	case saysDone:
		result = fmt.Sprintf("Drill %s is done%s", report.Id, rest)
	default:
		result = fmt.Sprintf("Drill %s is done. %s", report.Id, result)
	}

	fmt.Fprintf(out, "\n%s\n", cmdutil.Escape(result))
	printFindings(out, report.Id, c)
}

// printFindings prints a conclusion without its result.
func printFindings(out io.Writer, id string, c drill.Conclusion) {
	for _, text := range c.Warnings {
		fmt.Fprintln(out, cmdutil.Escape(text))
	}

	if c.Traffic.Text != "" {
		fmt.Fprintln(out, cmdutil.Escape(c.Traffic.Text))
	}
	if c.Traffic.Grade == policy.CheckWarn {
		fmt.Fprintln(out, `See "Prepare your servers and clients" at /docs/start/prepare on any node.`)
	}

	if len(c.Unchecked) > 0 {
		fmt.Fprintf(out, "Not checked: %s.\n", cmdutil.Escape(strings.Join(c.Unchecked, "; ")))
	}
	fmt.Fprintf(out, "Read the report: meridian drill report %s\n", id)
}

// storedReport returns the parts of a run's report on which its conclusion rests, as a node stores them.
func storedReport(r *api.Report) *policy.EvacuationReport {
	v := &policy.EvacuationReport{
		ID: r.Id, Kind: "drill", Drill: r.Drill, Targets: r.Targets, Result: r.Result, Problem: r.Problem,
		Met: r.Met, Missing: r.Missing, Steps: storedSteps(r.Steps), Tail: storedTail(r),
		At: policy.EvacuationTimes{Decided: units.Nanos(r.At.Decided), Closed: units.Nanos(r.At.Closed), Restored: units.Nanos(r.At.Restored), Ended: units.Nanos(r.At.Ended)},
	}
	if r.Practice {
		v.Kind = drill.KindPractice
	}

	// Both stay 0 if they are absent.
	_ = v.RTO.UnmarshalText([]byte(r.Rto))
	_ = v.Reached.UnmarshalText([]byte(r.Achieved))

	for _, c := range r.Checks {
		v.Checks = append(v.Checks, policy.DrillCheck{Name: c.Name, Result: string(c.Result), Text: c.Text})
	}
	if r.Residual != nil {
		v.Residual = &policy.EvacuationResidual{Clients: r.Residual.Clients, Count: r.Residual.Count, Measured: true}
	}
	return v
}

// storedSteps is like storedReport for steps.
func storedSteps(steps []api.DrillStepRun) (list []policy.DrillStepRun) {
	for _, st := range steps {
		list = append(list, policy.DrillStepRun{
			Name: st.Name,
			Kind: string(st.Kind), Phase: st.Phase, State: string(st.State), StartedAt: units.Nanos(st.StartedAt), Problem: st.Problem,
		})
	}
	return list
}

// storedTail is like storedReport for the traffic, of which there may be none.
func storedTail(r *api.Report) *tail.Curve {
	if r.Tail == nil {
		return nil
	}

	c := &tail.Curve{Source: string(r.Tail.Source), Start: r.Tail.StartAt.Unix()}
	for _, p := range r.Tail.Points {
		c.Points = append(c.Points, tail.Point{From: p.From, To: p.To, Share: p.Share})
	}

	if r.Verdict != nil {
		for _, row := range r.Verdict.Rows {
			c.Rows = append(c.Rows, tail.Row{Endpoint: row.Endpoint, Kind: string(row.Kind), Target: row.Target, Before: row.Before, Rate: row.Rate, Age: row.Age})
		}
	}
	return c
}
