package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// getLatency prints the latencies of one subject, or of up to limit subjects.
func getLatency(cmd *cobra.Command, g *cmdutil.GlobalFlags, args []string, after string, limit int) error {
	if limit < 0 {
		return fmt.Errorf("--limit %d is negative; use 0 for no limit", limit)
	}

	params := api.ListLatencyParams{After: after}
	if len(args) > 0 {
		s, err := feed.ParseLatencySubject(args[0])
		if err != nil {
			return err
		}
		params.Subject = s.String()
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	var all api.LatencyPage
	all.Items, all.Next, err = fetchPages(limit, params.After, func(pageSize int, after string) ([]api.Latency, string, error) {
		params.Limit, params.After = pageSize, after
		page, _, err := cmdutil.Decode[api.LatencyPage](cmdutil.ReadResponse(conn.ListLatency(cmd.Context(), &params)))
		return page.Items, page.Next, err
	})
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructuredValue(out, all); done || err != nil {
		return err
	}

	if len(all.Items) == 0 {
		fmt.Fprintln(out, "No latency data found.")
		return nil
	}

	var rows [][]string
	for _, l := range all.Items {
		for _, r := range l.Regions {
			rows = append(rows, []string{l.Subject, r.Region, cmdutil.FormatFloat(r.Ms), strconv.Itoa(r.Samples), cmdutil.FormatTime(r.At), cmdutil.FormatTime(r.ExpiresAt)})
		}
	}

	cmdutil.PrintTable(out, []string{"SUBJECT", "REGION", "MS", "SAMPLES", "SINCE", "UNTIL"}, rows)
	if all.Next != "" {
		fmt.Fprintf(out, "Next page: --after %s\n", wording.ShellQuote(all.Next))
	}
	return nil
}
