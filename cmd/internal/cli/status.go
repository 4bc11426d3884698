package cli

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// How many problems, and how many drains and drills, fit a screen of 24 lines.
const (
	maxStatusProblems = 4
	maxStatusWork     = 4
)

// statusClockValues matches the parts of a status that change only because time passes.
var statusClockValues = regexp.MustCompile(`\d+ (second|minute|hour|day)s?|"?\b(at|index)"?: .*`)

func statusCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var w *cmdutil.Watcher
	c := &cobra.Command{
		Use:   "status",
		Short: "Show whether users are all right, and what to do if not",
		Long: `Show in one screen whether users are all right, what is down or unreliable and why, where
those clients went, which drains and drills are running, and whether the cluster is sound.
Problems are sorted by their effect on users. Each has a next step and a page of the manual.

It needs no leader. A node that is cut off says so, and reports no service as up.
The lines about safety rules may lag by a second for every 1,000 services.

Exit codes:
  0  no client is affected; there may be problems that others make up for
  1  no node answers
  2  clients get errors or are away from their first choice (also because of a drain),
     the health of a monitored service is unknown, a database has competing primaries,
     a scheduled drain was refused or gives way, a real failover is paused,
     or the cluster has a critical problem`,
		Example: `  meridian status
  meridian status -w
  meridian status --verbose      # up to 50 problems, not only those that fit a screen
  meridian status -o json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return w.Run(cmd, g, func() error {
				ok, err := runStatus(cmd, g)
				if err == nil && !ok && w.Every == "" {
					return cmdutil.ErrFound
				}
				return err
			})
		},
	}

	w = cmdutil.AddWatchFlag(c)
	w.Volatile = statusClockValues
	return c
}

// runStatus prints the status, and reports whether users are all right.
func runStatus(cmd *cobra.Command, g *cmdutil.GlobalFlags) (ok bool, err error) {
	conn, err := g.Connect()
	if err != nil {
		return false, err
	}

	res, err := conn.GetStatus(cmd.Context(), nil)
	report, r, err := cmdutil.Decode[api.StatusReport](cmdutil.ReadResponse(res, err))
	if err != nil {
		return false, err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return report.Ok, err
	}

	base := res.Request.URL.Scheme + "://" + res.Request.URL.Host
	if conn.LastAddress().Scheme == "unix" { // a browser cannot open the socket
		base = ""
	}

	printStatus(out, report, base, g.Verbose)
	return report.Ok, nil
}

// printStatus prints a report from the node at the URL base. Unless all is set, it prints only what fits a screen.
func printStatus(w io.Writer, report api.StatusReport, base string, all bool) {
	problems, work := report.Problems, slices.Clone(report.Work)
	if !all {
		problems = problems[:min(len(problems), maxStatusProblems)]
	}

	fmt.Fprintf(w, "%s.\n\n", report.Headline)
	fmt.Fprintf(w, "Services  %s\n", serviceCountsText(report.Services))
	fmt.Fprintf(w, "Cluster   %s (seen from %s)\n", report.Cluster.Summary, report.Node)

	shown := len(work)
	if !all {
		shown = min(shown, maxStatusWork)
	}
	for i, v := range work[:shown] {
		repeats := func(p api.StatusProblem) bool { return p.Control == v.Id && strings.HasSuffix(p.Cause, v.Detail) }
		if slices.ContainsFunc(problems, repeats) {
			work[i].Detail = "see below"
		}
	}
	printWork(w, work[:shown], len(work)-shown+report.MoreWork)

	if len(problems) > 0 {
		fmt.Fprintln(w)
	}
	for _, p := range problems {
		printProblem(w, p, base)
	}
	if more := len(report.Problems) - len(problems) + report.MoreProblems; more > 0 && all {
		fmt.Fprintf(w, "and %s (meridian server list)\n", cmdutil.CountText(more, "more problem"))
	} else if more > 0 {
		fmt.Fprintf(w, "and %s (meridian status --verbose)\n", cmdutil.CountText(more, "more problem"))
	}
}

// serviceCountsText lists how many services are in each state, worst first.
func serviceCountsText(n api.StatusServices) string {
	var parts []string
	for _, c := range []struct {
		count int
		state string
	}{{n.Down, "down"}, {n.Degraded, "with errors"}, {n.OnFallback, "served elsewhere"}, {n.Unknown, "unknown"}, {n.Unmonitored, "not monitored"}, {n.Up, "up"}} {
		if c.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", c.count, c.state))
		}
	}

	if len(parts) == 0 {
		return "none"
	}
	return strings.Join(parts, ", ")
}

// printWork prints the running drains and drills, and counts those that are left out.
func printWork(w io.Writer, work []api.StatusWork, more int) {
	switch {
	case len(work) == 0 && more > 0:
		fmt.Fprintf(w, "Running   only %s of servers that are long gone (meridian get drains)\n", cmdutil.CountText(more, "drain"))
		return
	case len(work) == 0:
		fmt.Fprintln(w, "Running   no drains or drills")
		return
	}

	label := "Running"
	for _, v := range work {
		fmt.Fprintf(w, "%-9s %s (%s)\n", label, v.Summary, v.Detail)
		if v.Stall != "" {
			fmt.Fprintf(w, "%-9s %s\n", "", v.Stall)
		}
		label = ""
	}
	if more > 0 {
		fmt.Fprintf(w, "%-9s and %d more (meridian get drains, meridian drill list)\n", "", more)
	}
}

// printProblem prints a problem on one line, followed by the next step, and by the services and the manual's page.
func printProblem(w io.Writer, p api.StatusProblem, base string) {
	const indent = "          "
	label := string(p.Tone)
	if p.Advice {
		label = "advice"
	}

	line := p.Summary
	if p.Cause != "" {
		line += " (" + p.Cause + ")"
	}
	fmt.Fprintf(w, "%s%s%s\n", cmdutil.ColourStatus(w, label), indent[min(len(label), len(indent)-1):], line)

	next := p.Next + "."
	if p.Command != "" {
		next = p.Next + ": " + p.Command
	}
	fmt.Fprintf(w, "%s%s\n%s", indent, next, indent)
	if p.Plan != "" {
		fmt.Fprintf(w, "%s. To run it: meridian failover start %s --reason outage\n%s", p.PlanText, p.Plan, indent)
	} else if p.PlanText != "" {
		fmt.Fprintf(w, "%s\n%s", p.PlanText, indent)
	}

	const maxServices = 3
	if names := p.Services[:min(len(p.Services), maxServices)]; len(names) > 0 && !strings.HasPrefix(p.Summary, names[0]+" ") {
		fmt.Fprintf(w, "Affects %s. ", cmdutil.ShortListOf(names, p.ServiceCount))
	}
	if !p.Since.IsZero() && p.Control == "" {
		fmt.Fprintf(w, "Since %s. ", cmdutil.FormatDay(p.Since, "15:04:05Z"))
	}

	if base == "" { // a Unix socket has no URL for a browser
		fmt.Fprintf(w, "See %s in the web UI\n", p.Manual)
	} else {
		fmt.Fprintf(w, "See %s%s\n", base, p.Manual)
	}
}
