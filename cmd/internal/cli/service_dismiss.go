package cli

import (
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func serviceDismissCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "dismiss NAME",
		Short: "Dismiss the warning that a host or zone leads elsewhere",
		Long: `Meridian warns if a monitor's host no longer leads to its service, or if a zone with
services is no longer delegated to the nodes. Dismiss the warning if you moved the name on
purpose. It then raises nothing until it has led to Meridian again.

Requires the operator role without scopes.`,
		Example:           `  meridian service dismiss www.example.com --reason "moved to the CDN"`,
		Args:              cmdutil.ExactlyOneArg("NAME", "the host or zone from meridian status"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) { return conn.DismissBypass(cmd.Context(), args[0], nil) }
			if done, err := dryRun.Preview(cmd, g, conn, send, "the warning about "+args[0]); done || err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, send, "Dismissed the warning about "+args[0]+".", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "the name is watched again once it leads to Meridian")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
