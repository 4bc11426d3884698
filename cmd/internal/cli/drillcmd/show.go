package drillcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func drillListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List drill runs",
		Example: "  meridian drill list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListDrills(ctx)
			}, func(out io.Writer, list api.DrillList) {
				var rows [][]string
				for _, r := range list.Items {
					phase := MarkPractice(phaseText(r, string(r.Phase), ""), r.Practice)
					rows = append(rows, []string{
						r.Id, r.Plan.Name, cmdutil.FormatTime(r.CreatedAt), cmp.Or(r.ActorName, r.Actor),
						phase, cmdutil.OrDash(r.Code),
						cmdutil.OrDash(r.Achieved), cmdutil.OrDash(r.TargetResult),
					})
				}
				cmdutil.PrintTable(out, []string{"ID", "PLAN", "MADE", "BY", "PHASE", "CODE", "RECOVERY", "TARGET"}, rows)
				cmdutil.PrintFull(out, list.Full, "runs")
			})
		},
	}
}

func drillShowCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var follow drillFollower
	c := &cobra.Command{
		Use:               "show ID",
		Short:             "Show a drill's steps, checks and timeline",
		Example:           "  meridian drill show d17\n  meridian drill show d17 --wait",
		Args:              cmdutil.ExactlyOneArg("ID", "a drill's ID from meridian drill list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, activeDrillNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if follow.enabled() {
				conn, err := g.Connect()
				if err != nil {
					return err
				}
				return follow.run(cmd, cmd.OutOrStdout(), conn, args[0])
			}

			var conn *cmdutil.Connection
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
				conn = c
				return conn.GetDrill(ctx, args[0])
			}, func(out io.Writer, r api.Drill) {
				if r.Real {
					printDrill(out, r)
					return
				}

				printDrillDetails(out, r, g.Verbose)
				printDrillEnd(cmd.Context(), out, conn, r)
			})
		},
	}

	follow.addFlags(c)
	return c
}

// MarkPractice appends " (practice)" to text if practice is set.
func MarkPractice(text string, practice bool) string {
	if practice {
		return text + " (practice)"
	}
	return text
}

// printDrillEnd prints the conclusion of a drill. It has none while it runs, if it was skipped, or once newer reports have
// replaced its own.
func printDrillEnd(ctx context.Context, out io.Writer, conn *cmdutil.Connection, r api.Drill) {
	if r.Over {
		if report, _, err := cmdutil.Decode[api.Report](cmdutil.ReadResponse(conn.GetReport(ctx, r.Id))); err == nil {
			printConclusion(out, &report)
			return
		}
	}
	printTargetResult(out, r)
}

// printTargetResult prints what a run says about its result without its report.
func printTargetResult(out io.Writer, r api.Drill) {
	printBypasses(out, r)
	if r.Met != nil && !r.Practice {
		fmt.Fprintf(out, "Recovery target of %s: %s", r.Plan.Rto, strings.ReplaceAll(r.TargetResult, "-", " "))
		if r.Achieved != "" {
			fmt.Fprintf(out, " (new connections moved in %s)", r.Achieved)
		}
		fmt.Fprintln(out)
	}
}

func printDrill(out io.Writer, r api.Drill) {
	if r.Real {
		printFailover(out, r)
		return
	}

	printDrillDetails(out, r, false)
	printTargetResult(out, r)
}

// printDrillDetails prints a drill's steps, checks and timeline. verbose is as for printChecks.
func printDrillDetails(out io.Writer, r api.Drill, verbose bool) {
	fmt.Fprintf(out, "%s  %s: %s\n%s; started by %s, %s", r.Id, r.Plan.Name, drillPlanSummary(&r.Plan), phaseText(r, string(r.Phase), ""), cmp.Or(r.ActorName, r.Actor), cmdutil.FormatTime(r.CreatedAt))
	if r.Practice {
		fmt.Fprint(out, " (practice run)")
	}
	fmt.Fprintln(out)

	if r.Problem != "" {
		fmt.Fprintf(out, "%s: %s\n", r.Code, r.Problem)
	}
	if !r.Over {
		fmt.Fprintf(out, "Times out at %s.\n", cmdutil.FormatTimeMillis(r.ExpiresAt))
	}
	for _, text := range stepWaits(r) {
		fmt.Fprintln(out, text)
	}

	fmt.Fprintln(out)
	printDrillSteps(out, r)
	if len(r.Checks) > 0 {
		fmt.Fprintln(out)
		printChecks(out, r.Checks, verbose)
	}

	fmt.Fprintln(out)
	for _, n := range r.Timeline {
		printTimelineEntry(out, n.At, 16, phaseText(r, n.Phase, n.Text), noteText(n))
	}
}

// stepWaits returns a sentence for each running step, which says what it waits for and until when.
func stepWaits(r api.Drill) (list []string) {
	for _, st := range r.Steps {
		if st.WaitingFor != "" {
			list = append(list, stepWait(r, st))
		}
	}
	return list
}

func stepWait(r api.Drill, st api.DrillStepRun) string {
	until := "until " + cmdutil.FormatTime(st.Until)
	if st.Until.IsZero() {
		until = "at most until " + cmdutil.FormatTime(r.ExpiresAt)
	}
	return fmt.Sprintf("Step %s waits, %s, for %s.", st.Name, until, st.WaitingFor)
}

// kindWords has the words for the kinds of steps that are not shown as the API names them.
var kindWords = map[string]string{
	policy.StepOutage:    "simulated outage of",
	policy.StepForceDown: "simulated outage of",
	policy.StepVantage:   "ignore node",
}

func printDrillSteps(out io.Writer, r api.Drill) {
	var rows [][]string
	for _, st := range r.Steps {
		from, to := "-", "-"
		if !st.StartedAt.IsZero() {
			from = st.StartedAt.UTC().Format("15:04:05")
		}
		if !st.EndedAt.IsZero() {
			to = st.EndedAt.UTC().Format("15:04:05")
		}
		rows = append(rows, []string{st.Name, strings.TrimSpace(cmp.Or(kindWords[string(st.Kind)], string(st.Kind)) + " " + st.Text), string(st.State), from, to, cmdutil.OrDash(st.Problem)})
	}
	cmdutil.PrintTable(out, []string{"STEP", "WHAT", "STATE", "FROM", "TO", "PROBLEM"}, rows)
}

// printTimelineEntry prints a line of a drill's timeline. It omits text that only repeats the phase.
func printTimelineEntry(out io.Writer, at time.Time, width int, phase, text string) {
	if text == phase {
		width, text = 0, ""
	}
	fmt.Fprintln(out, strings.TrimSpace(fmt.Sprintf("%s  %-*s %s", at.UTC().Format("15:04:05.0"), width, phase, text)))
}
