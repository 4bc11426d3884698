package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

func drillCommand(g *globalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "drill",
		Short: "Run failover drills and read their reports",
		Long: `A drill takes a region or another target out of service, holds it there, and brings it
back. It follows a plan from drillPlans in the configuration, or simulates the outage
that --outage names.

Preflight checks run first. The drill aborts if the clients' new place fails or is overloaded,
or an abort condition becomes true. It always removes its own controls.`,
		Example: `  meridian drill start --outage region/us-east --rto 1m --wait
  meridian drill preflight weekly
  meridian drill start weekly --wait
  meridian drill abort d17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(drillPlansCommand(g), drillPreflightCommand(g), drillStartCommand(g), drillListCommand(g), drillShowCommand(g), drillActionCommand(g, "abort"), drillActionCommand(g, "approve"), drillReportCommand(g))
	return c
}

func drillPlansCommand(g *globalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "plans",
		Short:   "List the drill plans",
		Example: "  meridian drill plans",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callAndPrint(cmd, g, func(ctx context.Context, conn *apiClient) (*http.Response, error) {
				return conn.ListDrillPlans(ctx)
			}, func(out io.Writer, list api.DrillPlanList) {
				var rows [][]string
				for _, p := range list.Items {
					when := "-"
					if p.Schedule != nil {
						when = p.Schedule.Cron
					}
					rows = append(rows, []string{p.Name, drillPlanSummary(&p), orDash(p.Hold), orDash(p.Rto), when, orDash(p.Title)})
				}
				printTable(out, []string{"NAME", "WHAT", "HOLD", "RTO", "SCHEDULE", "TITLE"}, rows)
			})
		},
	}
}

// drillPlanSummary describes a drill plan in a few words.
func drillPlanSummary(p *api.DrillPlan) string {
	switch m := p.Simulate; {
	case len(p.Evacuate) > 0:
		return "evacuate " + strings.Join(p.Evacuate, ", ")
	case m == nil:
		return fmt.Sprintf("%d steps", len(p.Steps))
	case len(m.Outage) > 0:
		return "simulate outage " + strings.Join(m.Outage, ", ")
	case len(m.Down) > 0:
		return "simulate down " + strings.Join(m.Down, ", ")
	case m.Vantage != "":
		return "ignore vantage " + m.Vantage
	default:
		return "silence " + m.Nameserver
	}
}

// drillPlanNames lists the drill plans with their titles, for completion.
func drillPlanNames(ctx context.Context, c *apiClient) (names []string) {
	list, _, err := decode[api.DrillPlanList](readResponse(c.ListDrillPlans(ctx)))
	if err != nil {
		return nil
	}
	for _, p := range list.Items {
		names = append(names, p.Name+"\t"+cmp.Or(p.Title, drillPlanSummary(&p)))
	}
	return names
}

// activeDrillNames lists the unfinished drill runs, for completion.
func activeDrillNames(ctx context.Context, c *apiClient) (names []string) {
	list, _, err := decode[api.DrillList](readResponse(listOpen(ctx, c.ListDrills)))
	if err != nil {
		return nil
	}

	for _, r := range list.Items {
		if !r.Over {
			names = append(names, r.Id+"\t"+r.Plan.Name+" "+string(r.Phase))
		}
	}
	return names
}

// drillOptions selects the drill to run: a stored plan, or a simulated outage.
type drillOptions struct {
	plan      string
	outage    []string
	rto, hold string
	practice  bool
}

// request returns the body of the request that starts the drill.
func (o drillOptions) request() api.DrillStart {
	body := api.DrillStart{Plan: o.plan, Rto: o.rto, Hold: o.hold, Practice: o.practice}
	if len(o.outage) > 0 {
		body.Outage = &o.outage
	}

	return body
}

func drillPreflightCommand(g *globalFlags) *cobra.Command {
	var start drillOptions
	c := &cobra.Command{
		Use:     "preflight {PLAN | --outage TARGET}",
		Short:   "Check whether a drill can start now",
		Example: "  meridian drill preflight weekly\n  meridian drill preflight --outage region/us-east --rto 1m",
		Args:    planOrOutage(&start), ValidArgsFunction: completeArgs(g, drillPlanNames),
		RunE: func(cmd *cobra.Command, _ []string) error {
			name := cmp.Or(start.plan, "for "+strings.Join(start.outage, ", "))
			failed := ""
			err := callAndPrint(cmd, g, func(ctx context.Context, conn *apiClient) (*http.Response, error) {
				if len(start.outage) > 0 {
					return conn.PreflightOutage(ctx, &api.PreflightOutageParams{Outage: start.outage, Rto: start.rto})
				}
				return conn.PreflightDrill(ctx, start.plan)
			}, func(out io.Writer, v api.Preflight) {
				printPreflightChecks(out, v.Checks)
				for _, c := range v.Checks {
					if c.Result == "fail" && failed == "" {
						failed = c.Name
					}
				}
				if v.Ok {
					fmt.Fprintf(out, "\nDrill %s is ready to start.\n", name)
				}
			})
			if err == nil && failed != "" {
				return fmt.Errorf("drill %s cannot start: the %s check failed", name, failed)
			}

			return err
		},
	}

	addOutageFlags(c, &start)
	return c
}

// addOutageFlags adds the flags that take the place of a stored plan.
func addOutageFlags(c *cobra.Command, start *drillOptions) {
	c.Flags().StringArrayVar(&start.outage, "outage", nil, "simulate an outage of this `target`, such as region/us-east (repeatable)")
	c.Flags().StringVar(&start.rto, "rto", "", "with --outage: the `duration` within which clients must have moved")
}

// planOrOutage accepts either --outage or the name of a plan, which it stores in start.
func planOrOutage(start *drillOptions) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(start.outage) > 0 && len(args) > 0:
			return fmt.Errorf("give either a plan or --outage, not both; if %s is another target, repeat --outage", args[0])
		case len(start.outage) > 0:
			return nil
		case start.rto != "" || start.hold != "":
			return errors.New("--rto and --hold apply only with --outage; a stored plan sets its own")
		case len(args) == 1:
			start.plan = args[0]
		}
		return exactlyOneArg("PLAN", "a plan's name from meridian drill plans, or --outage TARGET")(cmd, args)
	}
}

func printPreflightChecks(out io.Writer, checks []api.DrillCheck) {
	var rows [][]string
	for _, c := range checks {
		rows = append(rows, []string{string(c.Result), c.Name, c.Text})
	}
	printTableWithin(out, math.MaxInt, []string{"RESULT", "CHECK", "TEXT"}, rows)
}

func drillStartCommand(g *globalFlags) *cobra.Command {
	var start drillOptions
	var follow drillFollower
	var dryRun *dryRunner
	c := &cobra.Command{
		Use:   "start {PLAN | --outage TARGET}",
		Short: "Start a drill",
		Long: `Start a drill from a plan. It waits for any required approvals and runs the preflight
checks before its first step.

--outage needs no plan, but the editor role. Every vantage treats its probes of the target as
timed out, and the drill measures how long new connections would have failed.

--practice runs the checks and shows when each step would happen, without moving traffic.

--wait follows the drill and exits with 1 if it fails or is aborted. Ctrl-C only stops
watching. To stop the drill, run meridian drill abort.

--fail-on-missed-target waits too, and exits with 2 if the drill completes but its recovery
time is over the plan's rto, or could not be measured. Use it in a CI job.`,
		Example: "  meridian drill start --outage region/us-east --rto 1m --wait\n" +
			"  meridian drill start weekly --reason \"game day\" --wait\n  meridian drill start weekly --practice\n  meridian drill start weekly --fail-on-missed-target",
		Args: planOrOutage(&start), ValidArgsFunction: completeArgs(g, drillPlanNames),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			if err := follow.checkPlan(cmd.Context(), conn, start); err != nil {
				return err
			}

			impact := "the plan's targets (see meridian drill preflight)"
			if len(start.outage) > 0 {
				impact = "the clients of " + strings.Join(start.outage, ", ")
				dryRun.validate = func() error { return checkOutage(cmd.Context(), conn, start) }
			}

			send := func() (*http.Response, error) { return conn.StartDrill(cmd.Context(), nil, start.request()) }
			if done, err := dryRun.preview(cmd, g, conn, send, impact); done || err != nil {
				return err
			}

			created, r, err := decode[api.DraftWritten](readResponse(send()))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.printStructured(out, r.body); err != nil {
				return err
			} else if done {
				out = cmd.ErrOrStderr() // standard output stays one document
				if !follow.enabled() {
					return nil
				}
			}

			what := "from plan " + start.plan
			if len(start.outage) > 0 {
				what = "to simulate an outage of " + strings.Join(start.outage, ", ")
			}

			fmt.Fprintf(out, "Started drill %s %s.\n", markPractice(created.Id, start.practice), what)
			if !follow.enabled() {
				fmt.Fprintf(out, "Follow it: meridian drill show %s --wait\n", created.Id)
				printUndo(out, "drill", "abort", created.Id)
				return nil
			}
			return follow.run(cmd.Context(), out, conn, created.Id)
		},
	}

	dryRun = addDryRunFlag(c)
	addReasonFlag(c, g)
	addOutageFlags(c, &start)
	c.Flags().StringVar(&start.hold, "hold", "", "with --outage: the `duration` for which it goes on after new connections have moved (default 1m)")
	c.Flags().BoolVar(&start.practice, "practice", false, "run the checks and show the schedule without moving traffic")
	follow.addFlags(c)
	return c
}

// checkOutage returns an error unless a simulated outage passes its preflight.
func checkOutage(ctx context.Context, conn *apiClient, start drillOptions) error {
	params := &api.PreflightOutageParams{Outage: start.outage, Rto: start.rto}
	v, _, err := decode[api.Preflight](readResponse(conn.PreflightOutage(ctx, params)))
	for _, c := range v.Checks {
		if c.Result == "fail" {
			return fmt.Errorf("the drill cannot start: the %s check failed: %s", c.Name, c.Text)
		}
	}
	return err
}

// markPractice appends " (practice)" to text if practice is set.
func markPractice(text string, practice bool) string {
	if practice {
		return text + " (practice)"
	}
	return text
}

func drillListCommand(g *globalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List drill runs",
		Example: "  meridian drill list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return callAndPrint(cmd, g, func(ctx context.Context, conn *apiClient) (*http.Response, error) {
				return conn.ListDrills(ctx)
			}, func(out io.Writer, list api.DrillList) {
				var rows [][]string
				for _, r := range list.Items {
					phase := markPractice(string(r.Phase), r.Practice)
					rows = append(rows, []string{
						r.Id, r.Plan.Name, formatTime(r.CreatedAt), cmp.Or(r.ActorName, r.Actor), phase, orDash(r.Code),
						orDash(r.Achieved), orDash(r.TargetResult),
					})
				}
				printTable(out, []string{"ID", "PLAN", "MADE", "BY", "PHASE", "CODE", "RECOVERY", "TARGET"}, rows)
			})
		},
	}
}

func drillShowCommand(g *globalFlags) *cobra.Command {
	var follow drillFollower
	c := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a drill's steps, checks and timeline",
		Example: "  meridian drill show d17\n  meridian drill show d17 --wait",
		Args:    exactlyOneArg("ID", "a drill's ID from meridian drill list"), ValidArgsFunction: completeArgs(g, activeDrillNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if follow.enabled() {
				conn, err := g.connect()
				if err != nil {
					return err
				}
				return follow.run(cmd.Context(), cmd.OutOrStdout(), conn, args[0])
			}

			return callAndPrint(cmd, g, func(ctx context.Context, conn *apiClient) (*http.Response, error) {
				return conn.GetDrill(ctx, args[0])
			}, printDrill)
		},
	}

	follow.addFlags(c)
	return c
}

func printDrill(out io.Writer, r api.Drill) {
	fmt.Fprintf(out, "%s  %s: %s\n%s; started by %s, %s", r.Id, r.Plan.Name, drillPlanSummary(&r.Plan), r.Phase, cmp.Or(r.ActorName, r.Actor), formatTime(r.CreatedAt))
	if r.Practice {
		fmt.Fprint(out, " (practice run)")
	}
	fmt.Fprintln(out)

	if r.Problem != "" {
		fmt.Fprintf(out, "%s: %s\n", r.Code, r.Problem)
	}

	if r.Met != nil && !r.Practice {
		fmt.Fprintf(out, "Recovery target of %s: %s", r.Plan.Rto, strings.ReplaceAll(r.TargetResult, "-", " "))
		if r.Achieved != "" {
			fmt.Fprintf(out, " (new connections moved in %s)", r.Achieved)
		}
		fmt.Fprintln(out)
	}

	if !r.Over {
		fmt.Fprintf(out, "Times out at %s.\n", formatTimeMillis(r.ExpiresAt))
	}

	fmt.Fprintln(out)
	printDrillSteps(out, r)
	if len(r.Checks) > 0 {
		fmt.Fprintln(out)
		printPreflightChecks(out, r.Checks)
	}

	fmt.Fprintln(out)
	for _, n := range r.Timeline {
		printTimelineEntry(out, n.At, 16, string(n.Phase), n.Text)
	}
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
		rows = append(rows, []string{st.Name, strings.TrimSpace(string(st.Kind) + " " + st.Text), string(st.State), from, to, orDash(st.Problem)})
	}
	printTable(out, []string{"STEP", "WHAT", "STATE", "FROM", "TO", "PROBLEM"}, rows)
}

// printTimelineEntry prints a line of a drill's timeline. It omits text that only repeats the phase.
func printTimelineEntry(out io.Writer, at time.Time, width int, phase, text string) {
	if text == phase {
		width, text = 0, ""
	}
	fmt.Fprintln(out, strings.TrimSpace(fmt.Sprintf("%s  %-*s %s", at.UTC().Format("15:04:05.0"), width, phase, text)))
}

// drillActionCommand returns drill abort or drill approve, depending on verb.
func drillActionCommand(g *globalFlags, verb string) *cobra.Command {
	short := "Stop a drill and roll back its changes"
	done := "Aborted"
	undoHint := "start another drill"
	if verb == "approve" {
		short = "Approve someone else's drill so it can continue"
		done = "Approved"
		undoHint = "abort the drill"
	}

	var dryRun *dryRunner
	c := &cobra.Command{
		Use: verb + " ID", Short: short, Example: "  meridian drill " + verb + " d17",
		Args: exactlyOneArg("ID", "a drill's ID from meridian drill list"), ValidArgsFunction: completeArgs(g, activeDrillNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) {
				if verb == "approve" {
					return conn.ApproveDrill(cmd.Context(), args[0], nil)
				}
				return conn.AbortDrill(cmd.Context(), args[0], nil)
			}
			if done, err := dryRun.preview(cmd, g, conn, send, "the drill's targets"); done || err != nil {
				return err
			}

			w, r, err := decode[api.WriteResult](readResponse(send()))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.printStructured(out, r.body); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "%s drill %s.\n", done, args[0])
			g.printWriteStatus(out, w.Nodes, w.Unpublished, w.Warnings)
			printNoUndo(out, undoHint)
			return nil
		},
	}

	dryRun = addDryRunFlag(c)
	addReasonFlag(c, g)
	return c
}
