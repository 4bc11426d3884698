package drillcmd

import (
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

func failoverCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "failover",
		Short: "Run a rehearsed plan in a real outage",
		Long: `A real failover runs the steps of a plan up to its first restore. Its drains stay until
you run meridian undrain. If a step fails, the run pauses and pages.

An automatic failover needs no command: Meridian moves clients by itself when health checks
fail, and meridian incidents lists those. To only move clients, use meridian drain. To
rehearse a plan, use meridian drill.`,
		Example: `  meridian failover start leave-us --reason "us-east is down" --wait
  meridian failover show d17
  meridian failover retry d17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(failoverStartCommand(g), failoverListCommand(g), failoverShowCommand(g), failoverPlansCommand(g), failoverReportCommand(g))
	c.AddCommand(failoverRetryCommand(g), failoverSkipCommand(g), failoverAbortCommand(g), failoverApproveCommand(g))
	return c
}

func failoverPlansCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := drillPlansCommand(g)
	c.Short = "List the plans, which drills and real failovers share"
	c.Example = "  meridian failover plans"
	return c
}

func failoverReportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := drillReportCommand(g)
	c.Short = "Show the report of a real or an automatic failover, or list them"
	c.Long = `Print a report as Markdown, or with --as html, as a self-contained page.

Without an ID, list the reports of real failovers (d17), automatic failovers (f17) and
promotions of databases (p17).`
	c.Example = "  meridian failover report\n  meridian failover report d17"

	c.PreRunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 || cmd.Flags().Changed("kind") {
			return nil
		}
		return cmd.Flags().Set("kind", "failover")
	}
	return c
}

func failoverStartCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes, wait bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "start PLAN",
		Short: "Start a real failover",
		Long: `Show a plan's steps and what they do to clients, ask, and then run them. You need a reason,
and the operator role without scopes.

The run ends any drill, and starts beside existing drains. The plan's approvals and the
safety rules apply. Its other conditions only warn.

--wait follows the run. It exits with 1 if the run pauses or is aborted, and with 2 if a service
that the plan covers is then still down, or gives errors. Ctrl-C only stops watching.`,
		Example: "  meridian failover start leave-us --dry-run\n  meridian failover start leave-us --reason \"us-east is down\" --wait",
		Args:    cmdutil.ExactlyOneArg("PLAN", "a plan's name from meridian failover plans"),

		ValidArgsFunction: cmdutil.CompleteArgs(g, drillPlanNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.TrimSpace(g.Reason) == "" && !dryRun.Enabled {
				return errors.New("a real failover needs a reason for the next person on call; add --reason TEXT")
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) {
				return conn.StartDrill(cmd.Context(), nil, api.DrillStart{Plan: args[0], Real: true})
			}

			preview := func() error { return previewFailover(cmd, g, conn, args[0]) }
			dryRun.Validate = preview
			if done, err := dryRun.Preview(cmd, g, conn, send, "the clients of the plan's targets"); done || err != nil {
				return err
			}

			// With --yes, the cluster decides: it may be repeating a request, or be too busy for a preview.
			if err := preview(); err != nil && (!yes || cmdutil.IsErrorKind(err, "not-found")) {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This is a real failover. Its drains stay until you undrain."); err != nil {
				return err
			}

			created, r, err := cmdutil.Decode[api.DraftWritten](cmdutil.ReadResponse(send()))
			if err != nil {
				return err
			}

			out := g.ProgressOutput(cmd)
			fmt.Fprintf(out, "Started failover %s from plan %s.\n", created.Id, args[0])
			if wait {
				return followFailover(cmd, g, conn, created.Id)
			}
			if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "Follow it: meridian failover show %s --wait\n", created.Id)
			cmdutil.PrintNoUndo(out, "an abort keeps its drains, and only meridian undrain returns the clients")
			return nil
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddYesFlag(c, &yes)
	addOverrideFlag(c, g)
	c.Flags().BoolVar(&wait, "wait", false, waitUsage)
	return c
}

// addOverrideFlag adds --override, which holds for the rest of a run.
func addOverrideFlag(c *cobra.Command, g *cmdutil.GlobalFlags) {
	cmdutil.AddOverrideFlag(c, g)
	c.Flags().Lookup("override").Usage = "let the run's drains break this safety rule (admins only)"
}

// previewFailover prints what a real run of a plan would do, and returns an error if it would be refused.
func previewFailover(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, plan string) error {
	v, _, err := cmdutil.Decode[api.Preflight](cmdutil.ReadResponse(conn.PreviewFailover(cmd.Context(), plan)))
	if cmdutil.IsErrorKind(err, "unavailable") || cmdutil.IsErrorKind(err, "rate-limited") {
		return fmt.Errorf("%w\nTo start without a preview, add --yes", err)
	}
	if err != nil {
		return err
	}

	var rows [][]string
	for _, st := range v.Steps {
		rows = append(rows, []string{st.Name, strings.TrimSpace(string(st.Kind) + " " + st.Text), st.Effect})
	}

	out := g.ProgressOutput(cmd)
	cmdutil.PrintTableWithin(out, math.MaxInt, []string{"STEP", "WHAT", "EFFECT"}, rows)
	fmt.Fprintln(out)

	printOutlook(out, v)
	fmt.Fprintln(out)

	for _, c := range slices.Backward(v.Checks) {
		switch {
		case c.Result != "fail":
		case c.Name != drill.CheckSafety:
			return fmt.Errorf("the failover cannot start, because the %s check failed; the last warning says what to do", c.Name)
		case len(g.Override) == 0 && len(v.Rules) > 0:
			return fmt.Errorf("the failover would be refused; remove the cause, or have an admin add --override %s", strings.Join(v.Rules, " --override "))
		case len(g.Override) == 0:
			return errors.New("the failover would be refused; remove the cause, or have an admin add --override RULE if that is a safety rule")
		default:
			fmt.Fprintf(out, "This preview ignores --override. The failover starts if nothing but %s refuses it.\n", strings.Join(g.Override, " and "))
		}
	}
	return nil
}

// printOutlook prints what a preview foresees for clients, and its warnings.
func printOutlook(out io.Writer, v api.Preflight) {
	switch {
	case len(v.Effects) > 0:
		cmdutil.PrintEffects(out, v.Effects)
	case slices.ContainsFunc(v.Steps, func(st api.DrillStepRun) bool { return st.Kind == policy.StepDrain }):
		fmt.Fprintln(out, "Its drains change no answer now, but keep clients from returning to their targets.")
	default:
		fmt.Fprintln(out, "It drains nothing, so it changes no answer by itself.")
	}

	printCheckWarnings(out, v.Checks)
}

// printCheckWarnings prints the checks that did not pass.
func printCheckWarnings(out io.Writer, checks []api.DrillCheck) {
	for _, c := range checks {
		if c.Result != "ok" {
			cmdutil.PrintWarnings(out, []string{c.Text})
		}
	}
}
