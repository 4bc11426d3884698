package feedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// loadCommand returns meridian load, which reports the load on regions, pools, endpoints and services.
func loadCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "load",
		Short: "Report the load on regions, pools, servers and services",
		Long:  "Report load in the same unit as the configured capacity. View it with meridian get load.",
	}
	c.AddCommand(loadSetCommand(g), loadPullCommand(g), loadRetractCommand(g))
	return c
}

// loadKinds lists the kinds of target that can have a load.
var loadKinds = cmdutil.Kinds{policy.TargetEndpoint, policy.TargetPool, policy.TargetRegion, policy.TargetService}

func loadSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var age string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "set TARGET=VALUE...",
		Short: "Set the load of one or more targets",
		Long: `TARGET is endpoint/POOL/NAME, pool/NAME, region/NAME or service/NAME, or a name or address
that only one of them has. VALUE is 0 to 1e15, in the same unit as the configured capacity.

If any value is rejected, none is stored. Each value expires after --max-age unless you
report it again.`,
		Example: `  meridian load set pool/web-us-east=850 pool/web-eu=120
  meridian load set endpoint/web-us-east/a=0.4 --max-age 30s`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return fmt.Errorf("%s takes at least one TARGET=VALUE (a target and its current load, such as region/us-east=1200); see %s --help", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var body api.LoadPut
			lifetime, err := parseMaxAge(age)
			if err != nil {
				return err
			}

			var invalid []error
			for _, arg := range args {
				target, value, err := parseAssignment(arg, "TARGET=VALUE")
				if err != nil {
					invalid = append(invalid, fmt.Errorf("%s: %w", arg, err))
				}
				body.Loads = append(body.Loads, api.LoadValue{Target: target, Value: value, MaxAge: lifetime})
			}

			if err := errors.Join(invalid...); err != nil {
				return err
			}

			for i := range body.Loads {
				load := &body.Loads[i]
				target, err := g.ResolveTarget(cmd.Context(), load.Target, loadKinds)
				if err != nil {
					return err
				}

				args[i] = target + strings.TrimPrefix(args[i], load.Target)
				load.Target = target
			}

			before := func(conn *cmdutil.Connection) ([][]string, error) {
				return loadUndoCommands(cmd.Context(), conn, body.Loads)
			}
			return sendMeasurements(cmd, g, dryRun, args, "Set "+strings.Join(args, ", ")+".", before, func(conn *cmdutil.Connection) (*http.Response, error) {
				return conn.PutLoad(cmd.Context(), nil, body)
			})
		},
		ValidArgsFunction: completeAssignments(g, 0, loadTargetNames),
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	c.Flags().StringVar(&age, "max-age", "", "expire the values after this long, 1s to 24h (default 1m)")
	return c
}

// loadUndoCommands returns the command lines that restore the loads which written replaces.
func loadUndoCommands(
	ctx context.Context, conn *cmdutil.Connection, written []api.LoadValue,
) (undoLines [][]string, err error) {
	list, _, err := cmdutil.Decode[api.LoadList](cmdutil.ReadResponse(conn.ListLoad(ctx)))
	words := []string{"load", "set"}
	for _, l := range list.Items {
		if slices.ContainsFunc(written, func(v api.LoadValue) bool { return v.Target == l.Target }) {
			words = append(words, l.Target+"="+cmdutil.FormatFloat(l.Value))
		}
	}

	if len(words) > 2 {
		undoLines = append(undoLines, words)
	}
	return undoLines, err
}

// loadTargetNames lists the targets that can have a reported load, for completion.
func loadTargetNames(ctx context.Context, c *cmdutil.Connection) (names []string) {
	for _, n := range cmdutil.TargetNames(ctx, c) {
		if kind := policy.TargetKind(n); kind != policy.TargetProvider && kind != policy.TargetAZ && kind != policy.TargetLabel {
			names = append(names, n)
		}
	}
	return names
}
