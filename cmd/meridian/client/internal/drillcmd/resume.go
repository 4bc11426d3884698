package drillcmd

import (
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
)

func drillResumeCommand(g *cli.GlobalFlags) *cobra.Command {
	var dryRun *cli.DryRunner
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

			return cli.SendWrite(cmd, g, send, "Scheduled drills start when they are next due.", func(out io.Writer) {
				cli.PrintNoUndo(out, "to stop one, remove the schedule from its plan")
			})
		},
	}

	dryRun = cli.AddDryRunFlag(c)
	cli.AddReasonFlag(c, g)
	return c
}
