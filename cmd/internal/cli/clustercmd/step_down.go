package clustercmd

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func clusterStepDownCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var to string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "step-down",
		Short: "Move the lead to another node",
		Long: `Make the leader hand over to another voter: the one with the best links to a majority, or
the one named by --to. DNS is unaffected, and changes wait for a moment.

A leader on a bad link steps aside by itself. Use this command if you do not want to wait
for that, or before maintenance. It is refused if the other node cannot be reached or has
not caught up, and during a database switchover.`,
		Example: "  meridian cluster step-down\n  meridian cluster step-down --to ns2",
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
			if status.Leader == "" {
				return errors.New("there is no leader to step down; see meridian cluster status")
			}

			switch i := slices.IndexFunc(status.Members, func(m api.MemberStatus) bool { return m.Node == to || m.Id == to }); {
			case to == "":
			case i < 0:
				return fmt.Errorf("there is no member %q; see meridian cluster status", to)
			case status.Members[i].Edge:
				return fmt.Errorf("%s is an edge, which never leads; name a voter, or leave out --to", to)
			}

			call := func() (*http.Response, error) {
				return conn.StepDown(cmd.Context(), &api.StepDownParams{From: status.Leader, To: to})
			}
			impact := fmt.Sprintf("%s hands over to %s", status.Leader, cmp.Or(to, "the voter with the best links"))
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
				return err
			}

			conn.ExtendTimeout(cmd.Context(), time.Minute)
			moved, r, err := cmdutil.Decode[api.LeaderChange](cmdutil.ReadResponse(call()))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructured(out, r.Body); done || err != nil {
				return err
			}

			if moved.Leader == moved.Previous {
				fmt.Fprintf(out, "Nothing to do: %s is already the leader.\n", moved.Leader)
				return nil
			}
			fmt.Fprintf(out, "%s is now the leader, replacing %s.\n", moved.Leader, moved.Previous)
			cmdutil.PrintUndo(out, "cluster", "step-down", "--to", moved.Previous)
			return nil
		},
	}

	c.Flags().StringVar(&to, "to", "", "the node that takes over (default: the voter with the best links)")
	_ = c.RegisterFlagCompletionFunc("to", func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) { // fails only for an unknown flag
		return cmdutil.CompleteArgs(g, cmdutil.MemberNames)(cmd, nil, prefix)
	})
	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
