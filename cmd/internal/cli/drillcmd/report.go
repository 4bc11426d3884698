package drillcmd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

// reportMediaTypes maps the values of --as to the media types that the API knows them by.
var reportMediaTypes = map[string]string{"markdown": "text/markdown", "html": "text/html", "junit": "application/xml"}

func drillReportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var as, kind, plan string
	var limit int
	c := &cobra.Command{
		Use:   "report [ID]",
		Short: "Show a finished drill's report, or list all reports",
		Long: `Print a drill's report as Markdown. With --as html, print a self-contained page with a
picture of the recovery. With --as junit, print JUnit XML, which CI systems show as test results.

Without an ID, list all reports with their expected and achieved recovery times, which are
for new connections. Both forms support -o json.`,
		Example: "  meridian drill report\n  meridian drill report --kind drill -n 10\n  meridian drill report d17\n  meridian drill report d17 --as html > report.html\n  meridian drill report d17 --as junit > drill.xml",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listReports(cmd, g, kind, plan, limit)
			}
			if slices.ContainsFunc([]string{"kind", "plan", "limit"}, cmd.Flags().Changed) {
				return fmt.Errorf("--kind, --plan and --limit filter the list; leave them out to read %s", args[0])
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

			r, err := cmdutil.ReadResponse(conn.GetReport(cmd.Context(), args[0], func(_ context.Context, req *http.Request) error {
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
	c.Flags().StringVar(&kind, "kind", "", "list only reports of this kind: drill or failover")
	c.Flags().StringVar(&plan, "plan", "", "list only the reports of this plan")
	c.Flags().IntVarP(&limit, "limit", "n", 0, "list only this many of the newest reports")
	return c
}

// listReports prints the reports that match the filters. A zero value matches all.
func listReports(cmd *cobra.Command, g *cmdutil.GlobalFlags, kind, plan string, limit int) error {
	query := url.Values{"kind": {kind}, "plan": {plan}, "limit": {strconv.Itoa(limit)}}
	maps.DeleteFunc(query, func(name string, _ []string) bool { return !cmd.Flags().Changed(name) })

	filter := func(_ context.Context, req *http.Request) error {
		req.URL.RawQuery = query.Encode()
		return nil
	}
	list := func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
		return conn.ListReports(ctx, filter)
	}
	return cmdutil.CallAndPrint(cmd, g, list, printDrillReports)
}

func printDrillReports(out io.Writer, list api.ReportList) {
	var rows [][]string
	for _, v := range list.Items {
		target := "-" // an automatic failover has none
		if v.Drill != "" {
			target = drill.TargetResult(storedReport(&v))
		}

		achieved := cmdutil.OrDash(recoveryText(&v))
		if o := v.Outage; o != nil && o.Total != "" { // a failover is timed from its first failed probe
			achieved = cmdutil.RoundDuration(o.Total)
			if o.AtLeast {
				achieved = "at least " + achieved
			}
			if s := o.Split; s != nil && s.Moved != "" {
				achieved = fmt.Sprintf("%s, except %s", cmdutil.RoundDuration(s.Moved), strings.Join(s.Lost, ","))
			}
		}
		if v.Real {
			v.Result += " (real failover)"
		}
		rows = append(rows, []string{v.Id, cmdutil.OrDash(v.Plan), cmdutil.FormatTime(v.At.Ended), MarkPractice(v.Result, v.Practice), cmdutil.OrDash(v.Code), cmdutil.OrDash(v.Rto), achieved, target})
	}
	cmdutil.PrintTable(out, []string{"ID", "PLAN", "ENDED", "RESULT", "CODE", "EXPECTED", "ACHIEVED", "TARGET"}, rows)

	if list.More {
		fmt.Fprintln(out, "There are older ones; use --limit.")
	} else {
		cmdutil.PrintFull(out, list.Full, "reports")
	}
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
