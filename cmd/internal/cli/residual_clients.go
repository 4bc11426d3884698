package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// residualCommand returns meridian residual, which lists the clients that still reach drained endpoints.
func residualCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var since string
	c := &cobra.Command{
		Use:   "residual ID|TARGET",
		Short: "Show clients that still reach drained servers",
		Long: `List client networks seen at drained servers after cached answers expired. These usually
sit behind resolvers that extend TTLs, or run programs that never resolve the name again.
The data comes from access logs that you send with meridian sidecar or PUT /api/v1/observations.

Give a drain's ID, or a TARGET with --since. TARGET is one of
` + targetFormsHelp + `.`,
		Example:           "  meridian residual c17\n  meridian residual us-east --since 2h",
		Args:              cmdutil.ExactlyOneArg("ID or TARGET", "see meridian get drains"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, controlNames("")),
		RunE: func(cmd *cobra.Command, args []string) error {
			target, err := residualTarget(cmd.Context(), g, args[0], since != "")
			if err != nil {
				return err
			}

			params := api.GetResidualParams{Control: args[0]}
			if target != "" {
				var ago units.Duration
				at, ok := cmdutil.ParseTime(since)
				if !ok {
					if err := ago.UnmarshalText([]byte(since)); err != nil || ago <= 0 {
						return errors.New("a target such as region/us-east needs --since, to say how far back to look for clients that still reach it; give a duration (2h) or a timestamp (2026-01-02T03:04:05Z)")
					}
					at = time.Now().Add(-time.Duration(ago))
				}
				params = api.GetResidualParams{Target: target, Since: at.UTC()}
			} else if since != "" {
				return errors.New("--since only works with a target, such as region/us-east; when you give the ID of a drain, such as c17, leave out --since")
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			list, r, err := cmdutil.Decode[api.ResidualList](cmdutil.ReadResponse(conn.GetResidual(cmd.Context(), &params)))
			if err != nil {
				return err
			}
			if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
				return err
			}

			printResidualClients(cmd.OutOrStdout(), list)
			return nil
		},
	}

	c.Flags().StringVar(&since, "since", "", "with a target: start this long ago (2h) or at this time (2026-01-02T03:04:05Z)")
	return c
}

// residualTarget returns the target that the argument of meridian residual names, or "" if it is taken for an ID.
func residualTarget(ctx context.Context, g *cmdutil.GlobalFlags, text string, hasSince bool) (string, error) {
	isID := controlID.MatchString(text)
	if isID && !hasSince {
		return "", nil
	}

	target, err := g.ResolveTarget(ctx, text, nil)
	mayBeID := isID || (!hasSince && !strings.Contains(text, "/"))
	if mayBeID && !errors.Is(err, cmdutil.ErrAmbiguous) {
		return target, nil
	}
	return target, err
}

func printResidualClients(w io.Writer, list api.ResidualList) {
	if len(list.Missing) > 0 {
		fmt.Fprintf(w, "No data from unreachable nodes: %s.\n", strings.Join(list.Missing, ", "))
	}
	if len(list.Items) == 0 && !list.Measured {
		fmt.Fprintf(w, "Not measured: no uploaded logs cover the target after %s.\n", cmdutil.FormatTime(list.Since))
		return
	}
	if len(list.Items) == 0 {
		fmt.Fprintf(w, "The uploaded logs show no clients after %s.\n", cmdutil.FormatTime(list.Since))
		return
	}

	rows := make([][]string, 0, len(list.Items))
	for _, r := range list.Items {
		asn := "-"
		if r.Asn != 0 {
			asn = fmt.Sprint("AS", r.Asn)
		}
		rows = append(rows, []string{r.Client, asn, cmdutil.OrDash(r.Country), r.To, fmt.Sprint(r.Count), cmdutil.FormatTimeMillis(r.LastAt), r.After, cmdutil.OrDash(r.Source)})
	}

	cmdutil.PrintTable(w, []string{"CLIENTS", "ASN", "COUNTRY", "TO", "COUNT", "LAST", "AFTER", "SOURCE"}, rows)
	if more := list.Total - len(list.Items); more > 0 {
		fmt.Fprintf(w, "Networks not shown: %d.\n", more)
	}
}
