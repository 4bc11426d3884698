package drillcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// A failoverAction sends an operator's decision on a real run.
type failoverAction func(ctx context.Context, conn *cmdutil.Connection, id string) (*http.Response, error)

const stepUsage = "the `name` of the step; required if several are paused"

func failoverRetryCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.RetryDrillStepParams
	c := failoverActionCommand(g, "retry", "Retrying the step of", func(ctx context.Context, conn *cmdutil.Connection, id string) (*http.Response, error) {
		return conn.RetryDrillStep(ctx, id, &params)
	})

	c.Short = "Retry the step at which a real failover is paused"
	c.Long = `Retry the step at which a real failover is paused. A webhook gets a new Idempotency-Key, so its
receiver acts again. meridian failover show says whether the earlier call may have acted.`

	c.Flags().StringVar(&params.Step, "step", "", stepUsage)
	c.Flags().BoolVar(&params.Force, "force", false, "drain at once, even if the clients have no other working server")
	addOverrideFlag(c, g)
	return c
}

func failoverSkipCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.SkipDrillStepParams
	c := failoverActionCommand(g, "skip", "Skipped the step of", func(ctx context.Context, conn *cmdutil.Connection, id string) (*http.Response, error) {
		return conn.SkipDrillStep(ctx, id, &params)
	})

	c.Short = "Go on without a step of a real failover that is paused or still running"
	c.Long = `Go on without the step at which a real failover is paused, or with --step, without one that is still
running. If its webhook is being called, Meridian hangs up, but the call may still act.`

	c.Flags().StringVar(&params.Step, "step", "", stepUsage+", or to skip one that is still running")
	return c
}

func failoverAbortCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := failoverActionCommand(g, "abort", "Aborted", func(ctx context.Context, conn *cmdutil.Connection, id string) (*http.Response, error) {
		return conn.AbortDrill(ctx, id, nil)
	})

	c.Short = "End a real failover, and keep its drains"
	return c
}

func failoverApproveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := failoverActionCommand(g, "approve", "Approved", func(ctx context.Context, conn *cmdutil.Connection, id string) (*http.Response, error) {
		return conn.ApproveDrill(ctx, id, nil)
	})

	c.Short = "Approve someone else's real failover so it can continue"
	return c
}

// failoverActionCommand returns a command that sends a decision, prints done and says what comes next.
func failoverActionCommand(g *cmdutil.GlobalFlags, verb, done string, act failoverAction) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use: verb + " ID", Example: "  meridian failover " + verb + " d17",
		Args: failoverID, ValidArgsFunction: cmdutil.CompleteArgs(g, openFailoverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, id := cmd.Context(), args[0]
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) { return act(ctx, conn, id) }
			if done, err := dryRun.Preview(cmd, g, conn, send, "the failover's remaining steps"); done || err != nil {
				return err
			}

			if _, err := getFailover(ctx, conn, id); err != nil { // the abort of a drill would return its clients
				return err
			}

			return cmdutil.SendWrite(cmd, g, send, done+" failover "+id+".", func(out io.Writer) {
				if r, err := getFailover(ctx, conn, id); err == nil && len(r.Next) > 0 {
					printNext(out, r)
				} else {
					fmt.Fprintf(out, "Follow it: meridian failover show %s --wait\n", id)
				}
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
