package cmdutil

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/web/api"
)

// PrintForecast prints the predicted loads under a title. With details, it adds unaffected targets and who moves where.
func PrintForecast(w io.Writer, title string, f *api.Forecast, details bool) {
	unchecked := !details && f.Result == capacity.Unknown && usesNoCapacity(f)
	switch {
	case unchecked:
		title += ": not checked, because none is set"
	case f.Headroom != nil && f.Result != capacity.Stranded:
		title += fmt.Sprintf(": %s, headroom %.0f%%", f.Result, 100**f.Headroom)
	default:
		title += ": " + f.Result
	}

	fmt.Fprintln(w, title)
	if details {
		printMoved(w, f)
	} else if f.AddedKm != nil { // a preview has given each service's own share
		fmt.Fprintf(w, "  The clients that move go %s on average.\n", distanceText(*f.AddedKm))
	}

	if f.Result == capacity.Stranded || f.Stranded > 0 {
		fmt.Fprintf(w, "  %s of clients have nowhere to go.\n", FormatPercent(f.Stranded))
	}

	if n := len(f.Unmonitored); n == 1 {
		fmt.Fprintf(w, "  %s has no monitor, so it keeps its clients.\n", f.Unmonitored[0])
	} else if n > 1 {
		fmt.Fprintf(w, "  %s have no monitor, so they keep their clients.\n", ShortList(f.Unmonitored))
	}

	if unchecked {
		return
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
		PrintTable(w, []string{"  TARGET", "LOAD", "PREDICTED", "CAPACITY", "RESULT", "LOAD FROM"}, rows)
	}
	if f.More > 0 && details {
		fmt.Fprintf(w, "  and %d more regions and pools\n", f.More)
	}
	if f.Lost != "" && f.Moved == 0 && f.Result == capacity.OK {
		fmt.Fprintln(w, "  It has no clients to lose. This does not show whether the others can carry their present load.")
	}
	if len(f.Inside) > 0 {
		fmt.Fprintf(w, "  Inside clients would leave %s. The load that they move is not predicted.\n", ShortList(f.Inside))
	}
	if len(f.Unreported) > 0 {
		fmt.Fprintf(w, "  No load is reported for %s (meridian load set).\n", ShortList(f.Unreported))
	}
	for _, doubt := range f.Doubts {
		fmt.Fprintf(w, "  Not predicted: %s.\n", doubt)
	}

	if details {
		printRoutes(w, f.Moves)
	}
}

// usesNoCapacity reports whether a forecast lists all regions and pools, and none has a capacity or a reported load.
func usesNoCapacity(f *api.Forecast) bool {
	isUsed := func(t api.ForecastLoad) bool { return t.Limit > 0 || t.Now != nil }
	return f.More == 0 && !slices.ContainsFunc(f.Targets, isUsed)
}

// printRoutes prints the share of clients that moves between each pair of regions, largest first, with its largest countries.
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

	slices.SortStableFunc(routes, func(a, b string) int { return cmp.Compare(shares[b], shares[a]) })
	for _, route := range routes {
		list := countries[route]
		fmt.Fprintf(w, "  %s: %s of clients, most from %s\n", route, FormatPercent(shares[route]), strings.Join(list[:min(len(list), 5)], ", "))
	}
}

// printMoved prints the share of the clients that move, and what it is weighted by.
func printMoved(w io.Writer, f *api.Forecast) {
	moved := FormatPercent(f.Moved) + " of clients move"
	measured := slices.DeleteFunc(slices.Clone(f.Sources), func(source string) bool { return source == capacity.Population })
	if f.Moved < 0.001 && len(measured) > 0 && len(measured) < len(f.Sources) {
		fmt.Fprintf(w, "  %s (%s).\n", moved, capacity.DescribeSources(measured))
		fmt.Fprintln(w, "  Where no clients were measured, loads are predicted by population.")
		return
	}

	if f.AddedKm != nil {
		moved += ", " + distanceText(*f.AddedKm) + " on average"
	}
	fmt.Fprintf(w, "  %s (%s).\n", moved, capacity.DescribeSources(f.Sources))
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
