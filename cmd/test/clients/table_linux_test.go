package clients

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// table returns the worst outcomes in Markdown, with a column for each client.
func table(clients []client, outcomes map[cell][]outcome) string {
	var b strings.Builder
	row := func(first, second string, figure func(client string) string) {
		fmt.Fprintf(&b, "| %s | %s |", first, second)
		for _, c := range clients {
			fmt.Fprintf(&b, " %s |", figure(c.name))
		}
		b.WriteString("\n")
	}

	row("Remedy", "The region", func(client string) string { return client })
	fmt.Fprintf(&b, "%s|\n", strings.Repeat("|---", len(clients)+2))

	for _, r := range remedies {
		for _, f := range failures {
			row(r.name, f.name, func(client string) string {
				return seconds(worst(outcomes[cell{r.name, f.name, client}]).recovery)
			})
		}

		row(r.name, "Works (failed requests)", func(client string) string {
			var all []outcome
			for _, f := range failures {
				all = append(all, outcomes[cell{r.name, f.name, client}]...)
			}

			o := worst(all)
			return fmt.Sprintf("%d of %d", len(o.calmErrors), o.calm)
		})
	}
	return b.String()
}

// worst returns the longest recovery of some outcomes, with all their requests in calm times.
func worst(list []outcome) (sum outcome) {
	for _, o := range list {
		sum.calm += o.calm
		sum.calmErrors = slices.Concat(sum.calmErrors, o.calmErrors)
		sum.recovery = max(sum.recovery, o.recovery)
	}
	return sum
}

// seconds formats a recovery time, rounded up.
func seconds(d time.Duration) string {
	if d >= cutOff {
		return fmt.Sprintf("**over %.0f**", cutOff.Seconds())
	}
	return fmt.Sprint(math.Ceil(d.Seconds()))
}
