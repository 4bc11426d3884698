package cli

import (
	"cmp"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func diffCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "diff REVISION [REVISION]",
		Short: "Show a revision's changes, or compare two revisions",
		Long: `Show what a revision changed in the configuration and zones, field by field. Give two
revisions to compare them.

Exits with 2 if there are differences.`,
		Example: "  meridian diff 17\n  meridian diff 12 17",
		Args:    cobra.RangeArgs(1, 2), ValidArgsFunction: cmdutil.CompleteArgs(g, revisionNames, revisionNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			params := &api.GetRevisionParams{}
			to, err := parseRevision(args[0])
			if err == nil && len(args) == 2 {
				from := to
				params.From = &from
				to, err = parseRevision(args[1])
			}

			if err != nil {
				return err
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			diff, r, err := cmdutil.Decode[api.RevisionDiff](cmdutil.ReadResponse(conn.GetRevision(cmd.Context(), to, params)))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			done, err := g.PrintStructured(out, r.Body)
			if err != nil {
				return err
			}
			if !done {
				printDiff(out, diff)
			}
			if len(diff.Changes) > 0 {
				return cmdutil.ErrFound
			}

			return nil
		},
	}
}

func printDiff(out io.Writer, diff api.RevisionDiff) {
	if v := diff.Revision; v.Revision != 0 && diff.From+1 == diff.To {
		fmt.Fprintf(out, "Revision %d, %s by %s", v.Revision, cmdutil.FormatTime(v.At), cmp.Or(v.ActorName, v.Actor, "the cluster"))
		if v.Reason != "" {
			fmt.Fprintf(out, ": %s", v.Reason)
		}
		fmt.Fprintln(out)
	}

	cmdutil.PrintChangesInFull(out, diff.Changes)
	if diff.More > 0 {
		fmt.Fprintf(out, "and %s\n", cmdutil.CountText(diff.More, "more difference"))
	}
	if len(diff.Changes) == 0 {
		fmt.Fprintf(out, "The configuration and zones are the same at revisions %d and %d.\n", diff.From, diff.To)
	}
}
