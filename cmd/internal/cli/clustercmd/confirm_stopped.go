package clustercmd

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

func clusterConfirmStoppedCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "confirm-stopped NODE...",
		Short: "State that silent nodes are off, so that drains do not wait for them",
		Long: `State that silent nodes are switched off. A silent node may only be cut off, and still send
clients to drained servers, so no drain finishes without it. After this command, TTL windows
count from your statement, and name you.

Check first that each node really is off, for example in your provider's console. The
command is refused while another node hears it or gets its DNS answers, but a node behind a
cut link passes that check.

The statement ends when the node is heard again. The node stays a member, and a voter keeps
its vote. A confirmed edge holds back no upgrade, and serves nothing until it has caught up.
You need the role operator, without scopes.`,
		Example: `  meridian cluster confirm-stopped ns3 --reason "its disk has died"
  meridian cluster confirm-stopped ns4 ns5 --yes`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("name the nodes that are off, as in meridian cluster confirm-stopped ns3; meridian cluster status lists them")
			}
			return nil
		},
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.MemberNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			status, err := cmdutil.FetchCluster(cmd.Context(), conn)
			if err != nil {
				return err
			}
			if err := checkConfirmable(status, args); err != nil {
				return err
			}

			call := func() (*http.Response, error) {
				return conn.ConfirmStopped(cmd.Context(), nil, api.StoppedNodes{Nodes: args})
			}

			names := strings.Join(args, ", ")
			impact := "drains no longer wait for " + names
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "On your word, "+impact+". A node that is only cut off would keep sending clients to drained servers."); err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, call, "Confirmed as stopped: "+names+".", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "the statement ends when the node is heard again")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// checkConfirmable returns an error if the cluster lacks the feature, or one of the named members.
func checkConfirmable(s api.ClusterStatus, names []string) error {
	if f := s.Feature; f != nil && f.Level < feature.Witnesses {
		return fmt.Errorf("confirm-stopped needs feature level %d, and the cluster is at level %d; upgrade every member and run "+
			"meridian cluster upgrade, or take a dead node out with meridian cluster remove", feature.Witnesses, f.Level)
	}

	for _, name := range names {
		if !slices.ContainsFunc(s.Members, func(m api.MemberStatus) bool { return m.Node == name || m.Id == name }) {
			return fmt.Errorf("there is no node %q; meridian cluster status lists them", name)
		}
	}
	return nil
}
