package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

func availabilityCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.GetAvailabilityParams
	c := &cobra.Command{
		Use:   "availability SERVICE",
		Short: "Show for how long a service was up or down in the last 90 days",
		Long: `Show for how long a service was up, served elsewhere, with errors, down and not known,
and for how long some of its clients were sent to servers that had failed.

These are the probes' findings, merged from the records of all nodes. Time that no node
recorded is never counted as up. -o json has the figures of each day.`,
		Example:           "  meridian availability www.example.com\n  meridian availability www.example.com --over 30d\n  meridian availability www.example.com --month $(date -u +%Y-%m)",
		Args:              cmdutil.ExactlyOneArg("SERVICE", "such as www.example.com"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, kindNames("services")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if params.Month != "" && !cmd.Flags().Changed("over") {
				params.Over = ""
			}
			return showAvailability(cmd, g, args[0], params)
		},
	}

	c.Flags().StringVar(&params.Over, "over", "90d", "how far back to look from now")
	c.Flags().StringVar(&params.Month, "month", "", "a calendar month in UTC, as YYYY-MM")
	return c
}

// showAvailability prints a service's availability.
func showAvailability(cmd *cobra.Command, g *cmdutil.GlobalFlags, service string, params api.GetAvailabilityParams) error {
	get := func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
		return conn.GetAvailability(ctx, strings.TrimPrefix(service, "service/"), &params)
	}
	return cmdutil.CallAndPrint(cmd, g, get, printAvailability)
}

func printAvailability(out io.Writer, v api.Availability) {
	t := v.Total
	if t.Available == nil {
		fmt.Fprintf(out, "The availability of %s is not known for any of this period.\n", v.Service)
	} else {
		known := secondsText(t.Up + t.Fallback + t.Degraded + t.Down)
		percent := math.Floor(*t.Available*1e5) / 1e3 // so that any downtime shows
		fmt.Fprintf(out, "%s was available for %s%% of the known time (%s).\n",
			v.Service, cmdutil.FormatFloat(percent), known)
	}
	printFailoverCost(out, t)

	var bar []byte
	for _, day := range v.Days {
		bar = append(bar, daySign(day))
	}
	fmt.Fprintf(out, "\nThe worst state of each day, from %s to %s:\n[%s]\n\n", cmdutil.FormatTime(t.From), cmdutil.FormatTime(t.To), bar)

	cmdutil.PrintTable(out, []string{"SIGN", "STATE", "TIME"}, [][]string{
		{"=", "up", secondsText(t.Up)},
		{"~", "served elsewhere", secondsText(t.Fallback)},
		{"!", "with errors", secondsText(t.Degraded)},
		{"x", "down", secondsText(t.Down)},
		{".", "not known", secondsText(t.Unknown)},
	})

	fmt.Fprintln(out, "\nThese are the probes' findings. The percentage leaves out detection and cached answers.")
	if t.Unconfirmed > 0 {
		fmt.Fprintf(out, "For %s no node was up to date, so that time comes from those that were running.\n", secondsText(t.Unconfirmed))
	}
	printMissingRecords(out, v.Missing)
	fmt.Fprintf(out, "For failures, run: meridian incidents %s. For drains and drills: meridian audit\n", wording.ShellQuote(v.Service))
}

// printFailoverCost prints for how long clients were sent to failed servers.
func printFailoverCost(out io.Writer, t api.AvailabilityPeriod) {
	c := t.Failovers
	if c == nil {
		fmt.Fprintln(out, "The time in which clients were sent to failed servers was not measured.")
		return
	}

	text := secondsText
	if c.AtLeast {
		text = func(seconds float64) string { return "at least " + secondsText(seconds) }
	}

	var parts []string
	if c.Pools > 0 {
		parts = append(parts, "a failed pool for "+text(c.Pools))
	}
	if c.Servers > 0 {
		parts = append(parts, "a failed server for "+text(c.Servers))
	}

	sentence := "No clients were sent to a failed server"
	if len(parts) > 0 {
		sentence = "Some clients were sent to " + strings.Join(parts, ", and to ")
	}
	if c.NotMeasured > 0 {
		sentence += " in the " + secondsText(max(c.Pools+c.Servers, t.Up+t.Fallback+t.Degraded+t.Down-c.NotMeasured)) + " measured"
	}
	fmt.Fprintln(out, sentence+".")
}

// daySign returns the sign of a day's worst known state.
func daySign(day api.AvailabilityPeriod) byte {
	switch {
	case day.Down > 0:
		return 'x'
	case day.Degraded > 0:
		return '!'
	case day.Fallback > 0:
		return '~'
	case day.Up > 0:
		return '='
	}
	return '.'
}

// secondsText formats seconds as a duration, such as "37s" or "89d 23h5m0s".
func secondsText(seconds float64) string {
	const day = 24 * time.Hour
	d := time.Duration(math.Ceil(seconds)) * time.Second
	switch {
	case d < day:
		return d.String()
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	}
	return fmt.Sprintf("%dd %v", d/day, d%day)
}
