package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// shareCommand returns meridian share, which limits a target to a percentage of its usual clients.
func shareCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	f := &controlFlags{body: api.ControlRequest{Action: "share"}}
	c := &cobra.Command{
		Use:   "share TARGET PERCENT --reason TEXT",
		Short: "Limit a target to a percentage of its usual clients",
		Long: `Limit TARGET to PERCENT (0 to 100) of its usual clients. The rest get the answer of a
full drain, which may be a last resort. They stay if that would be dead servers or no answer.
0 acts as a drain. To end it, run meridian lift.
Shares do not multiply: a newer one overrides an older one, until you lift it.
A target that is also being drained gradually keeps the lower percentage.
For gradual changes and their conditions, see meridian drain --help.

TARGET is one of
` + placeFormsHelp + `.
A service cannot be the target, because its clients have nowhere else to go.`,
		Example: `  meridian share region/us-east 20 --reason "one uplink is down"
  meridian share pool/web 50 --over 10m --back-when signal:errors --reason "new release"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("%s takes a TARGET and a PERCENT, as in region/us-east 20, not %d arguments; see %s --help", cmd.CommandPath(), len(args), cmd.CommandPath())
			}
			return nil
		},
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.TargetNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			percent, err := strconv.Atoi(strings.TrimSuffix(args[1], "%"))
			if err != nil || percent < 0 || percent > 100 {
				return fmt.Errorf("%q is not a percentage from 0 to 100; give a whole number that says how much of its usual traffic %s should keep", args[1], args[0])
			}
			f.body.Share = &percent
			return f.run(cmd, g, args[0])
		},
	}

	f.addFlags(c, g)
	f.addRampFlags(c)
	return c
}
