package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/drillcmd"
	"github.com/meridian-gtm/meridian/web/api"
)

func historyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var limit int
	var before uint64
	c := &cobra.Command{
		Use:   "history",
		Short: "List revisions, newest first",
		Long: `List revisions, newest first, with who made each one and why. Every operator change
creates a revision; changes of health do not. Consecutive registrations of servers and
renewals of certificates share one line; -o json and meridian audit list each of them.

  meridian diff 17      shows what revision 17 changed
  meridian undo 17      reverts revision 17 and keeps later changes
  meridian rollback 17  reverts everything after revision 17`,
		Example: "  meridian history\n  meridian history -n 5 --before 17",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return listRevisions(cmd, g, api.ListRevisionsParams{Limit: limit, Before: before})
		},
	}

	c.Flags().IntVarP(&limit, "limit", "n", 20, "number of lines to show, or of revisions with -o json, 1 to 1000")
	c.Flags().Uint64Var(&before, "before", 0, "show revisions before this one")
	return c
}

// maxRevisionPage is the most revisions that the API returns at once.
const maxRevisionPage = 1000

// listRevisions prints a page of revisions. As text, it reads further pages until it has params.Limit lines.
func listRevisions(cmd *cobra.Command, g *cmdutil.GlobalFlags, params api.ListRevisionsParams) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	out, limit := cmd.OutOrStdout(), params.Limit
	var lines []revisionLine
	for {
		page, r, err := cmdutil.Decode[api.RevisionPage](cmdutil.ReadResponse(conn.ListRevisions(cmd.Context(), &params)))
		if err != nil {
			return err
		}
		if done, err := g.PrintStructured(out, r.Body); done || err != nil {
			return err
		}

		limit = cmp.Or(limit, len(page.Items))
		lines = foldRevisions(lines, page.Items)
		if len(lines) > limit {
			lines = lines[:limit]
			page.Next = lines[limit-1].oldest().Revision
		} else if page.Next != 0 && (len(lines) < limit || lines[limit-1].oldest().Routine != "") {
			params.Before, params.Limit = page.Next, maxRevisionPage
			continue
		}

		printRevisions(out, lines, page)
		return nil
	}
}

// printRevisions prints the lines of the history. last is the page on which they end.
func printRevisions(out io.Writer, lines []revisionLine, last api.RevisionPage) {
	var rows [][]string
	for _, line := range lines {
		rows = append(rows, line.row())
	}
	cmdutil.PrintTable(out, revisionHeading, rows)

	if last.Next != 0 {
		fmt.Fprintf(out, "More: meridian history --before %d\n", last.Next)
	} else if !last.BeginsAt.IsZero() {
		fmt.Fprintf(out, "The history begins at %s. Older revisions have expired, but meridian audit still lists some.\n", cmdutil.FormatTime(last.BeginsAt))
	}
}

// A revisionLine is one revision, or consecutive routine ones, newest first.
type revisionLine []api.Revision

// foldRevisions adds older revisions to some lines.
func foldRevisions(lines []revisionLine, older []api.Revision) []revisionLine {
	for _, v := range older {
		if last := len(lines) - 1; last >= 0 && v.Routine != "" && lines[last].oldest().Routine != "" {
			lines[last] = append(lines[last], v)
		} else {
			lines = append(lines, revisionLine{v})
		}
	}
	return lines
}

func (l revisionLine) oldest() api.Revision { return l[len(l)-1] }

// row returns the line's cells.
func (l revisionLine) row() []string {
	if len(l) == 1 {
		return revisionRow(l[0])
	}

	actors, objects, counts := map[string]bool{}, map[string]bool{}, map[string]int{}
	for _, v := range l {
		actors[cmp.Or(v.ActorName, v.Actor, "-")] = true
		counts[v.Routine]++
		if strings.HasPrefix(v.Object, "pool/") || strings.HasPrefix(v.Object, "zone/") {
			objects[v.Object] = true
		}
	}

	var what []string
	for _, routine := range slices.Sorted(maps.Keys(counts)) {
		what = append(what, cmdutil.CountText(counts[routine], routine))
	}

	names := func(set map[string]bool) string {
		return cmdutil.OrDash(cmdutil.ShortListOf(slices.Sorted(maps.Keys(set)), len(set)))
	}
	return []string{
		fmt.Sprintf("%d-%d", l.oldest().Revision, l[0].Revision), cmdutil.FormatTime(l[0].At), names(actors), strings.Join(what, ", "), names(objects), "-",
		"since " + cmdutil.FormatTime(l.oldest().At),
	}
}

var revisionHeading = []string{"REVISION", "AT", "WHO", "WHAT", "OBJECT", "WHY", "CHANGE"} // times are UTC, by the cluster's clock

func revisionRow(v api.Revision) []string {
	return []string{
		strconv.FormatUint(v.Revision, 10), cmdutil.FormatTime(v.At), cmp.Or(v.ActorName, v.Actor, "-"), v.Kind, cmp.Or(objectText(v.Object, v.ObjectName, v.Practice), cmdutil.CountText(v.Objects, "object")), cmdutil.OrDash(v.Reason),
		cmdutil.OrDash(v.Summary),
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
func revisionNames(ctx context.Context, c *cmdutil.Connection) []string {
	page, _, err := cmdutil.Decode[api.RevisionPage](cmdutil.ReadResponse(c.ListRevisions(ctx, nil)))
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
