package feedcmd

import (
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// sourceCommand returns meridian source, which manages the sources of traffic data.
func sourceCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "source",
		Short: "Forget retired sidecars, access logs and loads",
		Long: `The cluster remembers each sidecar, access log and load that has reported. While a log or
load is silent, a drain of its servers is never called safe. List them with meridian get sources.`,
	}
	c.AddCommand(sourceForgetCommand(g))
	return c
}

func sourceForgetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "forget ID",
		Short: "Stop expecting reports from a sidecar, an access log or a load",
		Long: `Forget a source that you have retired, so that drains no longer wait for it. Make sure
first that the traffic it measured has ended, or is measured in another way. A source that
reports again is remembered again. A sidecar is forgotten together with its logs.`,
		Example: "  meridian source forget sidecar/192.0.2.10\n  meridian source forget log/192.0.2.10@web1:access.log\n  meridian source forget load/region/us-east",
		Args:    cmdutil.ExactlyOneArg("ID", "a source from meridian get sources"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) {
				return conn.ForgetSource(cmd.Context(), &api.ForgetSourceParams{Id: args[0]})
			}
			if done, err := dryRun.Preview(cmd, g, conn, call, "drains no longer wait for "+args[0]); done || err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Forgot "+args[0]+".", func(out io.Writer) { cmdutil.PrintNoUndo(out, "the source is remembered again when it next reports") })
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// loadRetractCommand returns meridian load retract, which removes mistaken loads from the week's peaks.
func loadRetractCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var above float64
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "retract TARGET --above VALUE",
		Short: "Remove a mistaken load from the week's peaks",
		Long: `Drop every recorded peak in which TARGET had a load above VALUE, so that meridian capacity
--at peak no longer uses it. The current load is dropped too if it is above VALUE. Later
reports are not affected.`,
		Example: "  meridian load retract region/us-east --above 5000",
		Args:    cmdutil.ExactlyOneArg("TARGET", "such as region/us-east"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("above") {
				return fmt.Errorf("--above is required: give the highest load that %s can really have had", args[0])
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			target, err := g.ResolveTarget(cmd.Context(), args[0], loadKinds)
			if err != nil {
				return err
			}

			what := fmt.Sprintf("the loads of %s above %s", target, cmdutil.FormatFloat(above))
			call := func() (*http.Response, error) {
				return conn.RetractLoad(cmd.Context(), &api.RetractLoadParams{Target: target, Above: above})
			}
			if done, err := dryRun.Preview(cmd, g, conn, call, "drops the peaks with "+what); done || err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Retracted "+what+".", func(out io.Writer) { cmdutil.PrintNoUndo(out, "the peaks are deleted") })
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	c.Flags().Float64Var(&above, "above", 0, "retract the loads above this value (required)")
	return c
}
