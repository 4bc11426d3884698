package cli

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// getHealthHistory prints an endpoint's health, or a service's availability, over the given period before now.
func getHealthHistory(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, args []string, period time.Duration,
) error {
	if k, _ := findKind(args[0]); k.name != "health" || len(args) != 2 {
		return fmt.Errorf("--history needs one endpoint or service: meridian get health POOL/ENDPOINT --history %v", period)
	}
	if period < 0 {
		return fmt.Errorf("--history %v is not a positive duration, such as 24h", period)
	}

	_, notAddress := netip.ParseAddr(args[1])
	if name := strings.TrimPrefix(args[1], "service/"); notAddress != nil && cmdutil.LooksLikeHost(name) {
		return showAvailability(cmd, g, name, api.GetAvailabilityParams{Over: period.String()})
	}
	if period == time.Duration(policy.HistorySpan) {
		period -= time.Minute // the start must still be in range when the node reads it
	}

	endpoint, err := g.ResolveEndpoint(cmd.Context(), args[1])
	if err != nil {
		return err
	}

	h, r, err := cmdutil.Decode[api.EndpointHistory](cmdutil.ReadResponse(conn.GetHealthHistory(cmd.Context(), endpoint, &api.GetHealthHistoryParams{From: time.Now().Add(-period).UTC().Truncate(time.Second)})))
	if err != nil {
		return err
	}
	if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
		return err
	}

	printHealthHistory(cmd.OutOrStdout(), h)
	return nil
}

func printHealthHistory(w io.Writer, h api.EndpointHistory) {
	fmt.Fprintf(w, "%s from %s to %s, in steps of %s\n", policy.EndpointPath(h.Endpoint), cmdutil.FormatTime(h.From), cmdutil.FormatTime(h.To), cmdutil.RoundDuration(h.Step))
	if len(h.Checks) == 0 {
		fmt.Fprintln(w, "This endpoint has no monitor.")
	}

	step, _ := time.ParseDuration(h.Step)
	for _, c := range h.Checks {
		fmt.Fprintf(w, "\nMonitor %s: %s\n", c.Monitor, uptimeText(c.Timeline))
		fmt.Fprintf(w, "  [%s]  = up, x down, ? unknown, blank no data\n", timelineBar(c.Timeline, h.From, h.To, step))
		var rows [][]string
		for _, v := range c.Vantages {
			rows = append(rows, vantageSummaryRow(v))
		}

		if len(rows) > 0 {
			cmdutil.PrintTable(w, []string{"VANTAGE", "MEAN", "LONGEST", "LOST"}, rows)
		}
		printVerdictChanges(w, "Changes", c.Changes)
	}

	if len(h.Missing) > 0 {
		fmt.Fprintf(w, "\nUnreachable: %s\n", strings.Join(h.Missing, ", "))
	}
}

// uptimeText formats the share of time that a check was not down, ignoring periods without data.
func uptimeText(line []api.TimelinePoint) string {
	known, down := 0, 0.0
	for _, p := range line {
		if p.Status != "unknown" || p.Down > 0 {
			known++
			down += p.Down
		}
	}

	if known == 0 {
		return "no data for this period"
	}
	return fmt.Sprintf("up %.2f %% of the recorded time", 100*(1-down/float64(known)))
}

// timelineBar draws a health timeline in 60 characters. Each shows the worst status of its period, so short failures
// stay visible.
func timelineBar(line []api.TimelinePoint, from, to time.Time, step time.Duration) string {
	const width = 60
	bar := []byte(strings.Repeat(" ", width))
	long := to.Sub(from)
	if long <= 0 {
		return string(bar)
	}

	signs := map[api.Status]byte{"up": '=', "unknown": '?', "down": 'x'}
	const worse = " =?x"
	for _, p := range line {
		first := int(p.At.Sub(from) * width / long)
		last := int((p.At.Sub(from) + max(step, 1) - 1) * width / long)
		for i := max(first, 0); i <= min(last, width-1); i++ {
			if strings.IndexByte(worse, signs[p.Status]) > strings.IndexByte(worse, bar[i]) {
				bar[i] = signs[p.Status]
			}
		}
	}

	return string(bar)
}

// vantageSummaryRow returns a table row with a vantage's mean latency, maximum latency and loss.
func vantageSummaryRow(v api.VantageHistory) []string {
	var sum, longest time.Duration
	good, lost := 0, 0.0
	for _, p := range v.Points {
		lost += p.Loss
		if d, err := time.ParseDuration(p.Latency); err == nil {
			sum, good = sum+d, good+1
		}
		if d, err := time.ParseDuration(p.Max); err == nil {
			longest = max(longest, d)
		}
	}

	mean := "-"
	if good > 0 {
		mean = cmdutil.RoundDuration((sum / time.Duration(good)).String())
	}
	return []string{v.Vantage, mean, cmdutil.RoundDuration(longest.String()), fmt.Sprintf("%.2f %%", 100*lost/float64(max(1, len(v.Points))))}
}
