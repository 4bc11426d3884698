package drillcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// reportMediaTypes maps the values of --as to the media types that the API knows them by.
var reportMediaTypes = map[string]string{"markdown": "text/markdown", "html": "text/html", "junit": "application/xml"}

func drillReportCommand(g *cli.GlobalFlags) *cobra.Command {
	var as string
	c := &cobra.Command{
		Use:   "report [ID]",
		Short: "Show a finished drill's report, or list all reports",
		Long: `Print a drill's report as Markdown. With --as html, print a self-contained page with a
chart of the steps. With --as junit, print JUnit XML, which CI systems show as test results.

Without an ID, list all reports with their expected and achieved recovery times, which are
for new connections. Both forms support -o json.`,
		Example: "  meridian drill report\n  meridian drill report d17\n  meridian drill report d17 --as html > report.html\n  meridian drill report d17 --as junit > drill.xml",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.CallAndPrint(cmd, g, func(ctx context.Context, conn *cli.Connection) (*http.Response, error) { return conn.ListReports(ctx) }, printDrillReports)
			}

			media, ok := reportMediaTypes[as]
			if !ok {
				return fmt.Errorf("--as must be markdown, html or junit, not %q", as)
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}
			if g.Output == "json" || g.Output == "yaml" {
				media = "application/json"
			}

			r, err := cli.ReadResponse(conn.GetReport(cmd.Context(), args[0], func(_ context.Context, req *http.Request) error {
				req.Header.Set("Accept", media)
				return nil
			}))
			if err != nil {
				return err
			}
			if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
				return err
			}

			_, err = cmd.OutOrStdout().Write(r.Body)
			return err
		},
	}

	c.Flags().StringVar(&as, "as", "markdown", "report format: markdown, html or junit")
	return c
}

func printDrillReports(out io.Writer, list api.ReportList) {
	var rows [][]string
	for _, v := range list.Items {
		met := "-"
		if v.Met != nil && *v.Met {
			met = "yes"
		} else if v.Met != nil {
			met = "no"
		}

		achieved := cli.OrDash(recoveryText(&v))
		if o := v.Outage; o != nil && o.Total != "" { // a failover is timed from its first failed probe
			achieved = cli.RoundDuration(o.Total)
			if o.AtLeast {
				achieved = "at least " + achieved
			}
			if s := o.Split; s != nil && s.Moved != "" {
				achieved = fmt.Sprintf("%s, except %s", cli.RoundDuration(s.Moved), strings.Join(s.Lost, ","))
			}
		}
		if v.Real {
			v.Result += " (real failover)"
		}
		rows = append(rows, []string{v.Id, cli.OrDash(v.Plan), cli.FormatTime(v.At.Ended), MarkPractice(v.Result, v.Practice), cli.OrDash(v.Code), cli.OrDash(v.Rto), achieved, met})
	}
	cli.PrintTable(out, []string{"ID", "PLAN", "ENDED", "RESULT", "CODE", "EXPECTED", "ACHIEVED", "MET"}, rows)
}

// recoveryText returns a report's recovery time rounded for reading, or "" if it was not measured.
func recoveryText(v *api.Report) string {
	var reached, target units.Duration
	if reached.UnmarshalText([]byte(v.Achieved)) != nil {
		return v.Achieved
	}
	_ = target.UnmarshalText([]byte(v.Rto)) // stays 0 if there is none
	return drill.RecoveryText(reached, target)
}
