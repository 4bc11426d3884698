package cli

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// forceCommand returns meridian force, which marks a target up or down regardless of its health checks.
func forceCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "force",
		Short: "Force a target up or down, regardless of health checks",
	}
	for _, way := range []struct{ name, short, long, example string }{
		{"up", "Treat a target as up", `Treat TARGET as up regardless of its health checks. Use this when a monitor is wrong.
Measured health stays visible. This overrides older drains, shares and forced states.
To end it, run meridian lift.`, `  meridian force up pool/web-eu-central --reason "the monitor's certificate has expired, the pool is fine"`},
		{"down", "Treat a target as down", `Treat TARGET as down regardless of its health checks. As in a real failure, minAvailable,
panicThreshold and lastResort apply. Force a whole service down to test its lastResort. To
end it, run meridian lift. If clients would get no working server, the command asks first,
and a script needs --yes.`, `  meridian force down endpoint/web-us-east/a --reason "returns bad data" --for 1h
  meridian force down service/www.example.com --reason "test the last resort" --for 5m`},
	} {
		f := &controlFlags{body: api.ControlRequest{Action: "force-" + way.name}}
		sub := &cobra.Command{
			Use: way.name + " TARGET --reason TEXT", Short: way.short, Long: way.long + "\n\nTARGET is one of\n" + targetFormsHelp + ".", Example: way.example,
			Args: cmdutil.ExactlyOneArg("TARGET", targetForms), ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.TargetNames),
			RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, g, args[0]) },
		}
		f.addFlags(sub, g)
		c.AddCommand(sub)
	}

	return c
}
