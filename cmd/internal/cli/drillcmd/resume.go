package drillcmd

import (
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func drillResumeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "resume",
		Short: "Resume scheduled drills after a restore",
		Long: `Restoring another cluster's backup pauses scheduled drills, so that a test copy does not
call the real webhooks. Resume them if this cluster replaces the other one. The runs that
were due meanwhile are left out. Requires the admin role.`,
		Example: `  meridian drill resume --reason "this is production now"`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			send := func() (*http.Response, error) { return conn.ResumeDrillSchedules(cmd.Context(), nil) }
			if done, err := dryRun.Preview(cmd, g, conn, send, "the plans with a schedule (see meridian drill plans)"); done || err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, send, "Scheduled drills start when they are next due.", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "to stop one, remove the schedule from its plan")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
