package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// targetForms lists the forms of a control's target, for help and errors.
const targetForms = policy.TargetForms

// targetFormsHelp is targetForms, wrapped and indented for help texts.
var targetFormsHelp = "  " + strings.Replace(targetForms, " endpoint/", "\n  endpoint/", 1)

// placeFormsHelp leaves out services, whose clients a drain or share would leave nowhere to go.
var placeFormsHelp = strings.Replace(targetFormsHelp, ", service/NAME", "", 1)

func drainCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	f := &controlFlags{body: api.ControlRequest{Action: "drain"}}
	c := &cobra.Command{
		Use:   "drain TARGET --reason TEXT",
		Short: "Take a server, pool, region or other target out of service",
		Long: `Remove TARGET from DNS answers on every node. A drain that would leave a service with only
drained servers is rejected. To end a drain, run meridian undrain.

TARGET is one of
` + placeFormsHelp + `,
or a server's IP address or hostname, which covers it in every pool. A name alone, such as
us-east, will do if only one target has it.

The command waits until the clients have left, and exits with 0 only then. First the answers
that resolvers have cached must expire, which is called the TTL window. Then, wherever a log
or load measures it, the traffic must fall below 1% (see meridian sidecar and meridian load
pull). With --require-safe, every server must be measured, and the result must be safe, and
not quiet, where the traffic has left but could return.

It exits with 1, and the drain stays, ten minutes after the window or at --timeout. It does so
sooner if nodes are unreachable or waiting cannot help: a primary stays, clients have no other
working server, or another pool serves the same address. To go on waiting, give the drain's ID
in place of TARGET, and no reason. A repeated command makes a second drain, unless it has
--until-below or --require-safe. With --force, clients without a working server cause only a
warning, except with --require-safe.

It returns at once, although clients may remain, with --no-wait, if all of TARGET's servers are
down, or if the drain is scheduled, gradual, gives way or breaks glass. --wait, --until-below
and --require-safe always wait, also for somebody to promote another primary. A break-glass
drain cannot be waited for.

Without --force, an immediate drain is refused if clients would leave working servers for
none that work. Any drain that starts now, even a gradual or give-way one, is refused if they
would leave a region that is split from another. Once made, a drain holds even if everything
else is down. With --give-way, TARGET serves clients again whenever nothing else works for
them; do not power it off then.

Use --over or --steps to move clients gradually. --pause-when pauses the steps and
--back-when rolls them back. Both take one of these conditions:
` + conditionFormsHelp + `.
The steps also pause while clients would leave working servers for none that work.
A paused drain continues one step's interval after the cause has cleared. --back-when
applies until the last step, even during a pause.`,
		Example: `  meridian drain us-east --reason "power maintenance" --for 2h
  meridian drain 192.0.2.10 --reason "disk is failing" && ssh 192.0.2.10 poweroff
  meridian drain provider/aws --in 2h --for 1h --reason "rehearsal"
  meridian drain region/us-east --over 10m --pause-when 'load:region/eu-central>90' --reason "moving out"
  meridian drain c17 --timeout 1h`,
		Args: cobra.MatchAll(cmdutil.ExactlyOneArg("TARGET", targetForms), f.reasonOrID), ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.TargetNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.namesDrain(cmd.Context(), g, args[0]) {
				return f.awaitExisting(cmd, g, args[0])
			}
			return f.run(cmd, g, args[0])
		},
	}

	f.addFlags(c, g)
	f.addRampFlags(c)
	f.breakGlass.AddFlags(c)
	c.Flags().BoolVar(&f.body.GiveWay, "give-way", false, "serve TARGET anyway while nothing else works")
	f.wait.addFlags(c)
	return c
}

// conditionFormsHelp lists the conditions that --pause-when and --back-when accept.
const conditionFormsHelp = "  down:TARGET, signal:NAME, load:pool/NAME>90 (percent of its capacity),\n  load:region/NAME>90 or latency:region/NAME>250ms"
