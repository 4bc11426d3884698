package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/drillcmd"
	"github.com/meridian-gtm/meridian/web/api"
)

func historyCommand(g *cli.GlobalFlags) *cobra.Command {
	var limit int
	var before uint64
	c := &cobra.Command{
		Use:   "history",
		Short: "List revisions, newest first",
		Long: `List revisions, newest first, with who made each one and why. Every operator change
creates a revision; health verdicts do not.

  meridian diff 17      shows what revision 17 changed
  meridian undo 17      reverts revision 17 and keeps later changes
  meridian rollback 17  reverts everything after revision 17`,
		Example: "  meridian history\n  meridian history -n 5 --before 17",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.CallAndPrint(cmd, g, func(ctx context.Context, conn *cli.Connection) (*http.Response, error) {
				return conn.ListRevisions(ctx, &api.ListRevisionsParams{Limit: limit, Before: before})
			}, func(out io.Writer, page api.RevisionPage) {
				var rows [][]string
				for _, v := range page.Items {
					rows = append(rows, revisionRow(v))
				}
				cli.PrintTable(out, revisionHeading, rows)
				if page.Next != 0 {
					fmt.Fprintf(out, "More: meridian history --before %d\n", page.Next)
				}
			})
		},
	}

	c.Flags().IntVarP(&limit, "limit", "n", 20, "number of revisions to show, 1 to 1000")
	c.Flags().Uint64Var(&before, "before", 0, "show revisions before this one")
	return c
}

var revisionHeading = []string{"REVISION", "AT", "WHO", "WHAT", "OBJECT", "WHY", "CHANGE"} // times are UTC, by the cluster's clock

func revisionRow(v api.Revision) []string {
	return []string{
		strconv.FormatUint(v.Revision, 10), cli.FormatTime(v.At), cmp.Or(v.ActorName, v.Actor, "-"), v.Kind, cmp.Or(objectText(v.Object, v.ObjectName, v.Practice), cli.CountText(v.Objects, "object")), cli.OrDash(v.Reason),
		cli.OrDash(v.Summary),
	}
}

// objectText formats a changed object's ID for display. It shows a token by name, and marks a practice run.
func objectText(object, tokenName string, practice bool) string {
	if tokenName != "" {
		return "token/" + tokenName
	}
	return drillcmd.MarkPractice(object, practice)
}

// revisionNames lists the newest revisions with their kind, author and reason, for completion.
func revisionNames(ctx context.Context, c *cli.Connection) []string {
	page, _, err := cli.Decode[api.RevisionPage](cli.ReadResponse(c.ListRevisions(ctx, nil)))
	if err != nil {
		return nil
	}

	var names []string
	for _, v := range page.Items {
		what := v.Kind + " by " + cmp.Or(v.ActorName, v.Actor, "the cluster")
		if v.Reason != "" {
			what += ": " + v.Reason
		}
		names = append(names, strconv.FormatUint(v.Revision, 10)+"\t"+what)
	}
	return names
}

// parseRevision parses a revision argument, such as 17 or r17.
func parseRevision(text string) (uint64, error) {
	rev, err := strconv.ParseUint(strings.TrimPrefix(text, "r"), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a revision; meridian history lists them", text)
	}
	return rev, nil
}
