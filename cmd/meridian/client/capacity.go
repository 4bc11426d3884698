package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/web/api"
)

// draftIDPattern matches the ID of a stored draft.
var draftIDPattern = regexp.MustCompile(`^d\d+$`)

// capacityCommand returns meridian capacity, which predicts the loads after the loss of a region or provider.
func capacityCommand(g *globalFlags) *cobra.Command {
	var params api.GetCapacityParams
	var draft string
	c := &cobra.Command{
		Use:   "capacity [TARGET...]",
		Short: "Predict the loads after losing a region or provider",
		Long: `For each region and provider, or each TARGET, show what happens if it is lost: who moves
where, how much farther they travel, and the load of each survivor against its capacity.

  ok          at most at the low watermark
  tight       above the low watermark
  overloaded  above the high watermark
  stranded    some clients have nowhere to go, or stay on a lost endpoint that has no monitor
  unknown     a load or a capacity is missing; see meridian load set

Clients are weighted by your request counts, else by DNS queries, else by population.
Exits with 2 if any result is overloaded, stranded or unknown.`,
		Example: `  meridian capacity
  meridian capacity region/us-east --at peak
  meridian capacity --assume drain:region/eu-central
  meridian capacity --draft new-region.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 { // an empty list would be sent as one empty target
				params.Lose = args
			}

			call := func(ctx context.Context, c *apiClient) (*http.Response, error) { return c.GetCapacity(ctx, &params) }
			if draftIDPattern.MatchString(draft) {
				params.Draft = draft
			} else if draft != "" {
				text, err := readText(cmd, draft)
				if err != nil {
					return err
				}
				call = func(ctx context.Context, c *apiClient) (*http.Response, error) {
					return c.PlanCapacityWithBody(ctx, &api.PlanCapacityParams{Lose: params.Lose, At: params.At, Assume: params.Assume}, "application/yaml", bytes.NewReader(text))
				}
			}

			conn, err := g.connect()
			if err != nil {
				return err
			}

			report, r, err := decode[api.CapacityReport](readResponse(call(cmd.Context(), conn)))
			if err != nil {
				return err
			}

			if done, err := g.printStructured(cmd.OutOrStdout(), r.body); err != nil {
				return err
			} else if !done {
				printCapacity(cmd.OutOrStdout(), report)
			}

			troubled := func(f api.Forecast) bool { return f.Result != capacity.OK && f.Result != capacity.Tight }
			if slices.ContainsFunc(report.Losses, troubled) || (report.Change != nil && troubled(*report.Change)) {
				return errFound
			}
			return nil
		},
	}

	c.Flags().StringVar(&params.At, "at", "now", "loads to use: now, or peak for the week's worst hour")
	c.Flags().StringVar(&draft, "draft", "", "predict as if this document (- for standard input) or draft (d17) were applied")
	c.Flags().StringArrayVar(&params.Assume, "assume", nil, "simulate down:TARGET, up:TARGET, failing:TARGET=PERCENT or drain:TARGET (repeatable)")
	_ = c.RegisterFlagCompletionFunc("assume", completeAssume(g)) // fails only for an unknown flag
	_ = c.RegisterFlagCompletionFunc("at", cobra.FixedCompletions([]string{"now", "peak"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.MarkFlagFilename("draft", "yaml", "yml", "json")
	return c
}

func printCapacity(w io.Writer, r api.CapacityReport) {
	if len(r.Losses) == 0 {
		fmt.Fprintln(w, "No region has a server. To add one, see meridian explain region.")
	}
	if r.Change != nil {
		printForecast(w, "Before any loss", r.Change, true)
	}

	for i := range r.Losses {
		f, title := &r.Losses[i], "If "+r.Losses[i].Lost+" is lost"
		if i > 0 || r.Change != nil {
			fmt.Fprintln(w)
		}

		if !f.At.IsZero() {
			title += " at the peak of " + formatTime(f.At)
		} else if r.Peak {
			title += " now, as no recorded hour is worse"
		}
		printForecast(w, title, f, true)
	}

	if len(r.Missing) > 0 {
		fmt.Fprintf(w, "\nThe counts of %s are missing.\n", shortList(r.Missing))
	}
}

// printForecast prints the predicted loads under a title. With details, it adds unaffected targets and who moves where.
func printForecast(w io.Writer, title string, f *api.Forecast, details bool) {
	if f.Headroom != nil && f.Result != capacity.Stranded {
		title += fmt.Sprintf(": %s, headroom %.0f%%", f.Result, 100**f.Headroom)
	} else {
		title += ": " + f.Result
	}

	fmt.Fprintln(w, title)
	if details {
		moved := formatPercent(f.Moved) + " of clients move"
		if f.AddedKm != nil {
			moved += ", " + distanceText(*f.AddedKm) + " on average"
		}
		fmt.Fprintf(w, "  %s (%s).\n", moved, capacity.DescribeSources(f.Sources))
	} else if f.AddedKm != nil { // a preview has given each service's own share
		fmt.Fprintf(w, "  The clients that move go %s on average.\n", distanceText(*f.AddedKm))
	}

	if f.Result == capacity.Stranded || f.Stranded > 0 {
		fmt.Fprintf(w, "  %s of clients have nowhere to go.\n", formatPercent(f.Stranded))
	}

	if n := len(f.Unmonitored); n == 1 {
		fmt.Fprintf(w, "  %s has no monitor, so it keeps its clients.\n", f.Unmonitored[0])
	} else if n > 1 {
		fmt.Fprintf(w, "  %s have no monitor, so they keep their clients.\n", shortList(f.Unmonitored))
	}

	var rows [][]string
	for _, t := range f.Targets {
		if !details && !t.Affected {
			continue
		}

		predicted, limit := loadText(t.Predicted), "unknown"
		if t.Predicted == nil && t.Result == capacity.Overloaded {
			predicted = "over " + capacity.FormatLoad(t.AtLeast)
		}
		if t.Limit > 0 {
			limit = capacity.FormatLoad(t.Limit)
		}
		rows = append(rows, []string{"  " + t.Target, loadText(t.Now), predicted, limit, t.Result, originText(t)})
	}

	if len(rows) > 0 {
		printTable(w, []string{"  TARGET", "LOAD", "PREDICTED", "CAPACITY", "RESULT", "LOAD FROM"}, rows)
	}
	if f.More > 0 && details {
		fmt.Fprintf(w, "  and %d more regions and pools\n", f.More)
	}
	if f.Lost != "" && f.Moved == 0 && f.Result == capacity.OK {
		fmt.Fprintln(w, "  It has no clients to lose. This does not show whether the others can carry their present load.")
	}
	if len(f.Inside) > 0 {
		fmt.Fprintf(w, "  Inside clients would leave %s. The load that they move is not predicted.\n", shortList(f.Inside))
	}
	if len(f.Unreported) > 0 {
		fmt.Fprintf(w, "  No load is reported for %s (meridian load set).\n", shortList(f.Unreported))
	}
	for _, doubt := range f.Doubts {
		fmt.Fprintf(w, "  Not predicted: %s.\n", doubt)
	}

	if details {
		printRoutes(w, f.Moves)
	}
}

// printRoutes prints the share of clients that moves between each pair of regions, with its largest countries.
func printRoutes(w io.Writer, moves []api.ForecastMove) {
	var routes []string
	shares, countries := map[string]float64{}, map[string][]string{}
	for _, m := range moves {
		route := cmp.Or(m.From, "no region") + " -> " + cmp.Or(m.To, "no region")
		if countries[route] == nil {
			routes = append(routes, route)
		}

		shares[route] += m.Share
		countries[route] = append(countries[route], cmp.Or(m.Country, "?"))
	}

	for _, route := range routes {
		list := countries[route]
		fmt.Fprintf(w, "  %s: %s of clients, most from %s\n", route, formatPercent(shares[route]), strings.Join(list[:min(len(list), 5)], ", "))
	}
}

// originText says where a target's current load came from, and how old it is.
func originText(t api.ForecastLoad) string {
	if t.Origin == "" {
		return "-"
	}
	return fmt.Sprintf("%s, %v ago", t.Origin, max(0, time.Since(t.ReportedAt)).Round(time.Second))
}

// loadText formats a load that may be unknown.
func loadText(load *float64) string {
	if load == nil {
		return "unknown"
	}
	return capacity.FormatLoad(*load)
}

// distanceText describes an added distance, which may be negative.
func distanceText(km float64) string {
	if km < 0 {
		return fmt.Sprintf("%.0f km nearer", math.Abs(km))
	}
	return fmt.Sprintf("%.0f km farther", km)
}
