package drillcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func drillCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "drill",
		Short: "Run drills and read their reports",
		Long: `A drill takes a region or another target out of service, holds it there, and brings it
back. It follows a plan from drillPlans in the configuration, or simulates the outage
that --outage names.

Preflight checks run first. The drill aborts if the clients' new place fails or is overloaded,
or an abort condition becomes true. It always ends its own drains and simulated outages.`,
		Example: `  meridian drill start --outage region/us-east --rto 1m --wait
  meridian drill preflight weekly
  meridian drill start weekly --wait
  meridian drill abort d17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(drillPlansCommand(g), drillPreflightCommand(g), drillStartCommand(g), drillListCommand(g), drillShowCommand(g), drillActionCommand(g, "abort"), drillActionCommand(g, "approve"), drillReportCommand(g), drillResumeCommand(g))
	return c
}

func drillPlansCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "plans",
		Short:   "List the drill plans",
		Example: "  meridian drill plans",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListDrillPlans(ctx)
			}, printPlans)
		},
	}
}

func printPlans(out io.Writer, list api.DrillPlanList) {
	var rows [][]string
	paused := false
	for _, p := range list.Items {
		when := "-"
		if p.Schedule != nil {
			when = p.Schedule.Cron
			if list.SchedulesPaused {
				when += " (paused)"
				paused = true
			}
		}
		rows = append(rows, []string{p.Name, drillPlanSummary(&p), cmdutil.OrDash(p.Hold), cmdutil.OrDash(p.Rto), when, cmdutil.OrDash(p.Title)})
	}

	cmdutil.PrintTable(out, []string{"NAME", "WHAT", "HOLD", "RTO", "SCHEDULE", "TITLE"}, rows)
	if paused {
		fmt.Fprintln(out, "\nAnother cluster's backup was restored here. If this cluster replaces that one, run as an admin: meridian drill resume")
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
		return "simulate outage, noticed at once, of " + strings.Join(m.Down, ", ")
	case m.Vantage != "":
		return "ignore node " + m.Vantage
	default:
		return "silence " + m.Nameserver
	}
}

// drillPlanNames lists the drill plans with their titles, for completion.
func drillPlanNames(ctx context.Context, c *cmdutil.Connection) (names []string) {
	list, _, err := cmdutil.Decode[api.DrillPlanList](cmdutil.ReadResponse(c.ListDrillPlans(ctx)))
	if err != nil {
		return nil
	}
	for _, p := range list.Items {
		names = append(names, p.Name+"\t"+cmp.Or(p.Title, drillPlanSummary(&p)))
	}
	return names
}

// activeDrillNames lists the unfinished drill runs, for completion.
func activeDrillNames(ctx context.Context, c *cmdutil.Connection) (names []string) {
	list, _, err := cmdutil.Decode[api.DrillList](cmdutil.ReadResponse(c.ListDrills(ctx, cmdutil.OnlyOpen)))
	if err != nil {
		return nil
	}

	for _, r := range list.Items {
		names = append(names, r.Id+"\t"+r.Plan.Name+" "+string(r.Phase))
	}
	return names
}

// drillActionCommand returns drill abort or drill approve, depending on verb.
func drillActionCommand(g *cmdutil.GlobalFlags, verb string) *cobra.Command {
	short := "Stop a drill and roll back its changes"
	done := "Aborted"
	undoHint := "start another drill"
	if verb == "approve" {
		short = "Approve someone else's drill so it can continue"
		done = "Approved"
		undoHint = "abort the drill"
	}

	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use: verb + " ID", Short: short, Example: "  meridian drill " + verb + " d17",
		Args:              cmdutil.ExactlyOneArg("ID", "a drill's ID from meridian drill list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, activeDrillNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) {
				if verb == "approve" {
					return conn.ApproveDrill(cmd.Context(), args[0], nil)
				}
				return conn.AbortDrill(cmd.Context(), args[0], nil)
			}
			if done, err := dryRun.Preview(cmd, g, conn, send, "the drill's targets"); done || err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, send, done+" drill "+args[0]+".", func(out io.Writer) {
				if r, err := getFailover(cmd.Context(), conn, args[0]); err == nil {
					fmt.Fprintln(out, "That run is a real failover.")
					printNext(out, r)
				} else {
					cmdutil.PrintNoUndo(out, undoHint)
				}
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
