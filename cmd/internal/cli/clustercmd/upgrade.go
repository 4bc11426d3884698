package clustercmd

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

func clusterUpgradeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "upgrade",
		Short: "Enable the new version's features once all members run it",
		Long: `Raise the cluster's feature level after you have upgraded every member.

Until then, new features are rejected and data files keep their old format, so you can
still downgrade any node. Afterwards you cannot. The command first lists the services
whose answers would change, with the settings that keep the old behaviour. With
--dry-run -o json, it lists all of them.

The cluster raises the level automatically once every member has run the new version for a
day (cluster.upgradeAfter in node.yaml). meridian cluster status shows when. Receivers
hear of those services beforehand.

An edge that is off holds back no upgrade after meridian cluster confirm-stopped.`,
		Example: "  meridian cluster upgrade --dry-run\n  meridian cluster upgrade",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			status, err := cmdutil.FetchCluster(cmd.Context(), conn)
			if err != nil {
				return err
			}

			f := status.Feature
			if f == nil {
				return errors.New("this node runs an older version or is not in a cluster, so it cannot enable new cluster features: upgrade it, or choose another node with --addr")
			}
			if len(f.Behind) > 0 {
				return fmt.Errorf("these members still run an older version: %s. Upgrade them first%s", cmdutil.ShortList(f.Behind), removalAdvice(status))
			}
			if f.Able == f.Level {
				fmt.Fprintf(cmd.OutOrStdout(), "Nothing to do: feature level %d is already the highest this version supports.\n", f.Level)
				return nil
			}

			preview, _, err := cmdutil.Decode[api.UpgradePreview](cmdutil.ReadResponse(conn.PreviewUpgrade(cmd.Context())))
			switch {
			case err != nil && dryRun.Enabled:
				return fmt.Errorf("cannot tell which answers the upgrade changes: %w", err)
			case err != nil:
				preview.Warnings = []string{"cannot tell which answers the upgrade changes: " + err.Error()}
			case g.Output == "table" && f.Able >= feature.SafeDefaults: // an older node lists no services
				printUpgradedServices(cmd.OutOrStdout(), preview)
			}

			cmdutil.PrintWarnings(cmd.ErrOrStderr(), preview.Warnings)
			dryRun.Services = append([]api.UpgradedService{}, preview.Services...)
			dryRun.Warnings = preview.Warnings

			call := func() (*http.Response, error) { return conn.UpgradeCluster(cmd.Context(), nil) }
			what := fmt.Sprintf("feature level %d replaces level %d, and nodes can no longer be downgraded", f.Able, f.Level)
			if done, err := dryRun.Preview(cmd, g, conn, call, what); done || err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This is permanent: "+what+"."); err != nil {
				return err
			}

			activated := fmt.Sprintf("Feature level %d is now active.", f.Able)
			return cmdutil.SendWrite(cmd, g, call, activated, func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "nodes can no longer be downgraded")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// removalAdvice returns a line for each unreachable member that holds back the feature level. The edges share one.
func removalAdvice(s api.ClusterStatus) (text string) {
	var edges []string
	for _, m := range s.Members {
		switch {
		case m.Reachable || !slices.Contains(s.Feature.Behind, m.Node):
		case m.Edge:
			edges = append(edges, m.Node)
		default:
			text += fmt.Sprintf("\n%[1]s cannot be reached. If it is gone for good, run meridian cluster remove %[1]s", m.Node)
		}
	}

	if len(edges) > 0 {
		slices.Sort(edges)
		text += fmt.Sprintf("\n%s cannot be reached; %s", cmdutil.CountText(len(edges), "edge"), tail.ConfirmAdvice(edges))
	}
	return text
}

// featureLevelText describes the active feature level, and what the next level is waiting for.
func featureLevelText(f api.FeatureStatus) string {
	upgraded := func(node string) bool { return slices.Contains(f.Unrecorded, node) }
	old := slices.DeleteFunc(slices.Clone(f.Behind), upgraded)

	text := fmt.Sprintf("feature level %d", f.Level)
	switch {
	case len(old) > 0:
		text += "; to reach the next level, upgrade: " + cmdutil.ShortList(old)
	case len(f.Behind) > 0:
		text += "; the upgrade of " + cmdutil.ShortList(f.Behind) + " is not recorded yet"
	case f.Able > f.Level && f.RaisedIn != "":
		text += fmt.Sprintf("; all members support level %d, which activates in %s (or run meridian cluster upgrade)", f.Able, cmdutil.RoundDuration(f.RaisedIn))
	case f.Able > f.Level:
		text += fmt.Sprintf("; all members support level %d: run meridian cluster upgrade", f.Able)
	}
	return text
}
