package client

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

func availabilityCommand(g *globalFlags) *cobra.Command {
	var over string
	c := &cobra.Command{
		Use:   "availability SERVICE",
		Short: "Show for how long a service was up or down in the last 90 days",
		Long: `Show for how long a service was up, on a fallback, with errors, down and not known.

These are the probes' findings, as the node that you ask recorded them. Time for which
it has no record is never counted as up. -o json has the figures of each day.`,
		Example:           "  meridian availability www.example.com\n  meridian availability www.example.com --over 30d",
		Args:              exactlyOneArg("SERVICE", "such as www.example.com"),
		ValidArgsFunction: completeArgs(g, kindNames("services")),
		RunE:              func(cmd *cobra.Command, args []string) error { return showAvailability(cmd, g, args[0], over) },
	}

	c.Flags().StringVar(&over, "over", "90d", "the period before now")
	return c
}

// showAvailability prints a service's availability over a period before now.
func showAvailability(cmd *cobra.Command, g *globalFlags, service, over string) error {
	get := func(ctx context.Context, conn *apiClient) (*http.Response, error) {
		return conn.GetAvailability(ctx, strings.TrimPrefix(service, "service/"), &api.GetAvailabilityParams{Over: over})
	}
	return callAndPrint(cmd, g, get, printAvailability)
}

func printAvailability(out io.Writer, v api.Availability) {
	t := v.Total
	if t.Available == nil {
		fmt.Fprintf(out, "The availability of %s is not known for any of this period.\n", v.Service)
	} else {
		known := secondsText(t.Up + t.Fallback + t.Degraded + t.Down)
		percent := math.Floor(*t.Available*1e5) / 1e3 // so that any downtime shows
		fmt.Fprintf(out, "%s was available for %s%% of the known time (%s).\n", v.Service, formatFloat(percent), known)
	}

	var bar []byte
	for _, day := range v.Days {
		bar = append(bar, daySign(day))
	}
	fmt.Fprintf(out, "\nThe worst state of each day, from %s to %s:\n[%s]\n\n", formatTime(t.From), formatTime(t.To), bar)

	printTable(out, []string{"SIGN", "STATE", "TIME"}, [][]string{
		{"=", "up", secondsText(t.Up)},
		{"~", "on a fallback", secondsText(t.Fallback)},
		{"!", "with errors", secondsText(t.Degraded)},
		{"x", "down", secondsText(t.Down)},
		{".", "not known", secondsText(t.Unknown)},
	})
	fmt.Fprintf(out, "\nThese are the probes' findings, as %s recorded them; another node may know more.\n", v.Node)
	fmt.Fprintln(out, "They leave out the errors before a failure is detected, and until cached answers expire.")
	fmt.Fprintf(out, "For failures, run: meridian incidents %s. For drains and drills: meridian audit\n", ShellQuote(v.Service))
}

// daySign returns the sign of a day's worst state. A restart does not make a day unknown, but a longer gap does.
func daySign(day api.AvailabilityPeriod) byte {
	switch {
	case day.Down > 0:
		return 'x'
	case day.Degraded > 0:
		return '!'
	case day.Fallback > 0:
		return '~'
	case day.Up > 99*day.Unknown:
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
