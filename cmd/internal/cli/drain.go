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

The command returns once every reachable node has stopped serving TARGET. Resolvers can
still serve cached answers for one TTL, called the TTL window. --wait counts down, and
exits with 0 when the window closes. It exits with 1 if nodes are unreachable, a service
is left with no working server, or one of its services still answers with a drained
address through another pool.

Clients with open connections can stay after that. Add --until-below to also wait until
every log and load of every drained server shows that they have left (see meridian
sidecar and meridian load pull). While one is silent or missing it keeps waiting, and exits
with 1 at --timeout. Repeat such a command, with --until-below and the same reason, to go
on waiting for the same drain.

Use --require-safe before you power anything off. It waits in the same way, but exits with
0 only if the result is safe, and not quiet, where the traffic has left but could return.
No wait is held up by a server that is down, shows no traffic, and is under another drain
whose cached answers have expired. Every wait fails if a change takes a server out of the drain.

To wait for a drain that exists, give its ID in place of TARGET, and no reason. The command
then also waits for a scheduled drain to start, and for a gradual one to take its last step.

Without --force, an immediate drain is refused if clients would leave working servers for
none that work, or if its region is split from another. Once made, a drain holds even if
everything else is down. With --give-way, TARGET serves clients again whenever nothing else
works for them; do not power it off then.

Use --over or --steps to move clients gradually. --pause-when pauses the steps and
--back-when rolls them back. Both take one of these conditions:
` + conditionFormsHelp + `.
The steps also pause while clients would leave working servers for none that work.
A paused drain continues one step's interval after the cause has cleared. --back-when
applies until the last step, even during a pause.`,
		Example: `  meridian drain us-east --reason "power maintenance" --for 2h
  meridian drain 192.0.2.10 --reason "disk is failing" --require-safe --timeout 30m
  meridian drain provider/aws --in 2h --for 1h --reason "rehearsal"
  meridian drain region/us-east --over 10m --pause-when 'load:region/eu-central>90' --reason "moving out"
  meridian drain c17 --require-safe --timeout 1h`,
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
	c.Flags().BoolVar(&f.wait, "wait", false, "wait until cached answers have expired")
	c.Flags().BoolVar(&f.noWait, "no-wait", false, "return at once, although clients may remain")
	c.Flags().StringVar(&f.untilBelow, "until-below", "", "also wait until less than this share of the traffic remains, such as 1% (implies --wait)")
	c.Flags().BoolVar(&f.requireSafe, "require-safe", false, "exit with 0 only once TARGET is safe to power off (implies --until-below "+defaultUntilBelow+")")
	c.Flags().Float64Var(&f.floor, "floor", 0, "with --until-below: also accept this rate from a source, in its own unit, such as 0.5 requests/s")
	c.Flags().StringVar(&f.timeout, "timeout", "", "stop waiting after this long, such as 15m, and exit with 1 (default: never)")
	return c
}

// conditionFormsHelp lists the conditions that --pause-when and --back-when accept.
const conditionFormsHelp = "  down:TARGET, signal:NAME, load:pool/NAME>90 (percent of its capacity),\n  load:region/NAME>90 or latency:region/NAME>250ms"
