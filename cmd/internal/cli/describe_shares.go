package cli

import (
	"cmp"
	"math"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// formatAnswerShares formats the share of each answer as a percentage. Answers to the same query must be adjacent.
func formatAnswerShares(answers []countryAnswer) (texts []string) {
	var shares []float64
	for i, a := range answers {
		shares = append(shares, a.Share)
		if i+1 == len(answers) || !a.sameQuery(answers[i+1]) {
			texts, shares = append(texts, roundPercentages(shares)...), nil
		}
	}
	return texts
}

// sameQuery reports whether two answers are for the same service, record type and clients.
func (a countryAnswer) sameQuery(b countryAnswer) bool {
	return a.Service == b.Service && a.Type == b.Type && a.Clients == b.Clients
}

// roundPercentages formats shares to tenths of a percent and preserves their sum, by rounding up the largest
// remainders.
func roundPercentages(shares []float64) []string {
	tenths := make([]float64, len(shares))
	rests := make([]float64, len(shares))
	order := make([]int, len(shares))
	remainder := 0.0
	for i, share := range shares {
		tenths[i], rests[i] = math.Modf(share * 1000)
		remainder += rests[i]
		order[i] = i
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(rests[b], rests[a]) })
	texts := make([]string, len(shares))
	for rank, i := range order {
		if float64(rank) < math.Round(remainder) {
			tenths[i]++
		}
		texts[i] = cmdutil.FormatFloat(tenths[i]/10) + " %"
		if tenths[i] == 0 && shares[i] > 0 {
			texts[i] = cmdutil.FormatPercent(shares[i])
		}
	}

	return texts
}
