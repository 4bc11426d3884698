package drillcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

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

func drillPreflightCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var start drillOptions
	c := &cobra.Command{
		Use:     "preflight {PLAN | --outage TARGET}",
		Short:   "Check whether a drill can start now",
		Long:    "Check whether a drill can start now, and print the checks that did not pass. --verbose\nprints all of them. Only a check that fails keeps a drill from starting.",
		Example: "  meridian drill preflight weekly\n  meridian drill preflight --outage region/us-east --rto 1m",
		Args:    planOrOutage(&start), ValidArgsFunction: cmdutil.CompleteArgs(g, drillPlanNames),
		RunE: func(cmd *cobra.Command, _ []string) error {
			name := cmp.Or(start.plan, "for "+strings.Join(start.outage, ", "))
			failed := ""
			err := cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				if len(start.outage) > 0 {
					return conn.PreflightOutage(ctx, &api.PreflightOutageParams{Outage: start.outage, Rto: start.rto})
				}
				return conn.PreflightDrill(ctx, start.plan)
			}, func(out io.Writer, v api.Preflight) {
				printChecks(out, v.Checks, g.Verbose)
				for _, c := range v.Checks {
					if c.Result == "fail" && failed == "" {
						failed = c.Name
					}
				}
				if v.Ok {
					fmt.Fprintf(out, "Drill %s is ready to start.\n", name)
				}
			})
			if err == nil && failed != "" {
				return fmt.Errorf("drill %s cannot start: the %s check failed", name, failed)
			}

			return err
		},
	}

	addOutageFlags(c, g, &start)
	return c
}

// addOutageFlags adds the flags that take the place of a stored plan.
func addOutageFlags(c *cobra.Command, g *cmdutil.GlobalFlags, start *drillOptions) {
	c.PreRunE = func(cmd *cobra.Command, _ []string) error {
		return cmdutil.ResolveEach(start.outage, func(text string) (string, error) {
			return g.ResolveTarget(cmd.Context(), text, cmdutil.NamedKinds)
		})
	}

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
		return cmdutil.ExactlyOneArg("PLAN", "a plan's name from meridian drill plans, or --outage TARGET")(cmd, args)
	}
}

// printChecks prints the checks that did not pass and counts the rest, or prints all if verbose is set.
func printChecks(out io.Writer, checks []api.DrillCheck, verbose bool) {
	shown := slices.DeleteFunc(slices.Clone(checks), func(c api.DrillCheck) bool {
		return !verbose && c.Result == policy.CheckOK && !drill.IsUnchecked(c.Name)
	})

	noun := "check"
	if len(shown) > 0 {
		printPreflightChecks(out, shown)
		fmt.Fprintln(out)
		noun = "other check"
	}
	if passed := len(checks) - len(shown); passed > 0 {
		fmt.Fprintf(out, "%s passed; --verbose lists all.\n", cmdutil.CountText(passed, noun))
	}
}

func printPreflightChecks(out io.Writer, checks []api.DrillCheck) {
	var rows [][]string
	for _, c := range checks {
		result := string(c.Result)
		if result == policy.CheckOK && drill.IsUnchecked(c.Name) {
			result = "not checked"
		}
		rows = append(rows, []string{result, c.Name, c.Text})
	}
	cmdutil.PrintTableWithin(out, math.MaxInt, []string{"RESULT", "CHECK", "TEXT"}, rows)
}

func drillStartCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var start drillOptions
	var follow drillFollower
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "start {PLAN | --outage TARGET}",
		Short: "Start a drill",
		Long: `Start a drill from a plan. It waits for any required approvals and runs the preflight
checks before its first step.

--outage needs no plan, but the editor role. The health checks of the target then count as
timed out, and the drill measures how long new connections would have failed.

--practice runs the checks and shows when each step would happen, without moving traffic.

--wait follows the drill. It exits with 1 if the drill fails or is aborted, and with 2 if its
recovery time is over the plan's rto. Ctrl-C only stops watching. To stop the drill, run
meridian drill abort.`,
		Example: "  meridian drill start --outage region/us-east --rto 1m --wait\n" +
			"  meridian drill start weekly --reason \"game day\" --wait\n  meridian drill start weekly --practice",
		Args: planOrOutage(&start), ValidArgsFunction: cmdutil.CompleteArgs(g, drillPlanNames),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}
			if err := follow.checkPlan(cmd.Context(), conn, start); err != nil {
				return err
			}

			impact := "the plan's targets (see meridian drill preflight)"
			if len(start.outage) > 0 {
				impact = "the clients of " + strings.Join(start.outage, ", ")
				dryRun.Validate = func() error { return checkOutage(cmd.Context(), conn, start) }
			}

			send := func() (*http.Response, error) { return conn.StartDrill(cmd.Context(), nil, start.request()) }
			if done, err := dryRun.Preview(cmd, g, conn, send, impact); done || err != nil {
				return err
			}

			created, r, err := cmdutil.Decode[api.DraftWritten](cmdutil.ReadResponse(send()))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructured(out, r.Body); err != nil {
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

			fmt.Fprintf(out, "Started drill %s %s.\n", MarkPractice(created.Id, start.practice), what)
			if !follow.enabled() {
				fmt.Fprintf(out, "Follow it: meridian drill show %s --wait\n", created.Id)
				cmdutil.PrintUndo(out, "drill", "abort", created.Id)
				return nil
			}
			return follow.run(cmd, out, conn, created.Id)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	addOutageFlags(c, g, &start)
	c.Flags().StringVar(&start.hold, "hold", "", "with --outage: the `duration` for which it goes on after new connections have moved (default 1m)")
	c.Flags().BoolVar(&start.practice, "practice", false, "run the checks and show the schedule without moving traffic")
	follow.addFlags(c)
	return c
}

// checkOutage returns an error unless a simulated outage passes its preflight.
func checkOutage(ctx context.Context, conn *cmdutil.Connection, start drillOptions) error {
	params := &api.PreflightOutageParams{Outage: start.outage, Rto: start.rto}
	v, _, err := cmdutil.Decode[api.Preflight](cmdutil.ReadResponse(conn.PreflightOutage(ctx, params)))
	for _, c := range v.Checks {
		if c.Result == "fail" {
			return fmt.Errorf("the drill cannot start: the %s check failed: %s", c.Name, c.Text)
		}
	}
	return err
}
