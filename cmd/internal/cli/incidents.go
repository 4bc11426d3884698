package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

var (
	incidentID = regexp.MustCompile(`^i[0-9][0-9-]*$`)
	reportID   = regexp.MustCompile(`^[dfp][0-9]+$`)
)

// namesInSentence is how many names an event of the timeline gives in full.
const namesInSentence = 4

func incidentsCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.ListIncidentsParams
	var since, until string
	c := &cobra.Command{
		Use:   "incidents [SERVICE | ID]",
		Short: "List real failures and what they did to clients, or show one",
		Long: `List the incidents of the last 90 days, newest first, including those that have not
ended. Drains and drills are not incidents; meridian audit lists those.

With an ID, print its timeline, who moved where, and the servers that failed. With
-o json, the field summary has sentences for a post-mortem.`,
		Example: `  meridian incidents
  meridian incidents www.example.com --since 2d --country BR
  meridian incidents i20260102-030405`,
		Args:              cobra.MatchAll(cobra.MaximumNArgs(1), noVerb),
		ValidArgsFunction: cmdutil.CompleteArgs(g, kindNames("services")),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			switch name := strings.Join(args, ""); {
			case incidentID.MatchString(name):
				return showIncident(cmd, g, name)
			case reportID.MatchString(name):
				return fmt.Errorf("%s is the ID of a report; to read it, run: meridian drill report %[1]s", name)
			default:
				params.Service = name
			}

			if params.Since, err = parseTimeOrAgo("--since", since); err != nil {
				return err
			}
			if params.Until, err = parseTimeOrAgo("--until", until); err != nil {
				return err
			}

			list := func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListIncidents(ctx, &params)
			}
			return cmdutil.CallAndPrint(cmd, g, list, printIncidents)
		},
	}

	c.Flags().StringVar(&since, "since", "", "start at this time (2026-11-26T10:00:00Z) or this long ago (24h)")
	c.Flags().StringVar(&until, "until", "", "end at this time, or this long ago")
	c.Flags().StringVar(&params.Country, "country", "", "only what affected clients in this country, such as BR")
	c.Flags().IntVarP(&params.Limit, "limit", "n", 100, "maximum number of incidents")
	return c
}

// showIncident prints the incident that has an ID.
func showIncident(cmd *cobra.Command, g *cmdutil.GlobalFlags, id string) error {
	if slices.ContainsFunc([]string{"since", "until", "country", "limit"}, cmd.Flags().Changed) {
		return fmt.Errorf("--since, --until, --country and --limit filter the list; leave them out to read %s", id)
	}

	get := func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
		return conn.GetIncident(ctx, id)
	}
	return cmdutil.CallAndPrint(cmd, g, get, printIncident)
}

func printIncidents(out io.Writer, list api.IncidentList) {
	var rows [][]string
	for _, v := range list.Items {
		what := v.Title
		if v.Unrepaired != "" {
			what += ". " + v.Unrepaired
		}
		rows = append(rows, []string{v.Id, cmdutil.FormatTime(v.Began), lastedText(v), what})
	}

	if len(rows) == 0 {
		fmt.Fprintln(out, "No matching incidents are on record. For drains, drills and edits, see: meridian audit")
	} else {
		cmdutil.PrintTable(out, []string{"ID", "BEGAN", "LASTED", "WHAT HAPPENED"}, rows)
	}

	if list.More {
		fmt.Fprintln(out, "There are older ones; use --until or --limit.")
	}
	if !list.BeginsAt.IsZero() {
		fmt.Fprintf(out, "The history is complete only from %s. Older incidents may be missing.\n", cmdutil.FormatTime(list.BeginsAt))
	}
	printMissingRecords(out, list.Missing)
}

// lastedText says how long an incident lasted, or has lasted so far.
func lastedText(v api.Incident) string {
	lasted := v.Duration
	if d, err := time.ParseDuration(lasted); err == nil {
		lasted = units.Duration(d).InDays()
	}

	switch {
	case v.Ended.IsZero():
		return lasted + ", ongoing"
	case v.Partial:
		return "at least " + lasted
	}
	return lasted
}

// printMissingRecords names the nodes that could not be asked for their history, if there are any.
func printMissingRecords(out io.Writer, nodes []string) {
	if len(nodes) > 0 {
		fmt.Fprintf(out, "The records of %s could not be read.\n", strings.Join(nodes, ", "))
	}
}

// printTimeline prints the events of an incident under their dates.
func printTimeline(out io.Writer, v api.Incident) {
	var date string
	for _, e := range v.Timeline {
		if day := e.At.UTC().Format(time.DateOnly); day != date {
			date = day
			fmt.Fprintf(out, "\nTimeline of %s, in UTC:\n", date)
		}
		fmt.Fprintf(out, "  %s  %s\n", e.At.UTC().Format(time.TimeOnly), cmdutil.Escape(e.Text))
	}
}

// printIncidentMoves prints who moved in an incident.
func printIncidentMoves(out io.Writer, moves []api.IncidentMove) {
	var rows [][]string
	for _, m := range moves {
		countries := cmp.Or(cmdutil.ShortListOf(m.Countries, len(m.Countries)), "any country")
		rows = append(rows, []string{m.From, m.To, cmdutil.OrDash(cmdutil.ShortListOf(m.Services, m.ServiceCount)), countries})
	}

	if len(rows) > 0 {
		fmt.Fprintln(out)
		cmdutil.PrintTable(out, []string{"MOVED FROM", "TO", "CLIENTS OF", "IN"}, rows)
	}
}

// printFailedServers prints the servers of an incident. It leaves out an error that all share and the timeline has.
func printFailedServers(out io.Writer, v api.Incident) {
	servers, total := v.Machines, v.MachineCount
	if len(servers) == 0 {
		return
	}

	header := []string{"FAILED SERVER", "REGION", "ERROR"}
	differ := slices.ContainsFunc(servers, func(s api.IncidentServer) bool { return s.Error != servers[0].Error })
	told := slices.ContainsFunc(v.Timeline, func(e api.IncidentEvent) bool { return strings.Contains(e.Text, servers[0].Error) })
	if told && !differ {
		header = header[:2]
	}

	var rows [][]string
	for _, s := range servers[:min(len(servers), 20)] {
		row := []string{cmp.Or(s.Name, s.Address, policy.EndpointPath(s.Endpoint)), cmdutil.OrDash(s.Region), cmdutil.OrDash(s.Error)}
		rows = append(rows, row[:len(header)])
	}

	fmt.Fprintln(out)
	cmdutil.PrintTable(out, header, rows)
	if total > len(rows) {
		fmt.Fprintf(out, "and %d more\n", total-len(rows))
	}
}

func printIncident(out io.Writer, v api.Incident) {
	fmt.Fprintf(out, "%s (%s, %s)\n", cmdutil.Escape(cmp.Or(v.Headline, v.Title)), v.Id, lastedText(v))

	for _, sentence := range v.Notes {
		fmt.Fprintln(out, cmdutil.Escape(sentence))
	}

	printTimeline(out, v)
	printIncidentMoves(out, v.Moves)
	printFailedServers(out, v)

	fmt.Fprintln(out)
	if v.ServiceCount > namesInSentence {
		fmt.Fprintf(out, "Services: %s\n", cmdutil.ShortListOf(v.Services, v.ServiceCount))
	}
	for _, r := range v.Reports {
		fmt.Fprintf(out, "Timings: %s. For details, run: meridian failover report %s\n", timingsText(r.Outage), r.Id)
	}
	fmt.Fprintf(out, "Recorded by %s.\n", cmp.Or(strings.Join(v.Nodes, ", "), v.Node))
	printMissingRecords(out, v.Missing)
}

// timingsText lists the measured parts of a failover. o may be nil.
func timingsText(o *api.ReportOutage) string {
	var parts []string
	if o != nil {
		for _, part := range [][2]string{{"detection", o.Detection}, {"publication", o.Publication}, {"caches", o.Caches}} {
			if part[1] != "" {
				parts = append(parts, part[0]+" "+cmdutil.RoundDuration(part[1]))
			}
		}
	}

	if o != nil && o.Split != nil {
		parts = append(parts, "new connections moved: "+o.Split.MovedText)
	}

	if len(parts) == 0 {
		return "not measured"
	}
	return strings.Join(parts, ", ")
}
