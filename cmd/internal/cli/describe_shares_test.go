package cli

import (
	"strings"
	"testing"
)

func TestSharesAddUpForEachCountry(t *testing.T) {
	for want, shares := range map[string][]float64{
		"33.4 %, 33.3 %, 33.3 %": {1. / 3, 1. / 3, 1. / 3},
		"33.3 %, 66.7 %":         {1. / 3, 2. / 3},
		"100 %, under 0.1 %":     {0.9999, 0.0001},
		"25 %, 12.5 %":           {0.25, 0.125}, // a partial list is not inflated
	} {
		var answers []countryAnswer
		for _, country := range []string{"US", "DE"} {
			for _, share := range shares {
				answers = append(answers, countryAnswer{Clients: country, Share: share})
			}
		}
		if got := strings.Join(formatAnswerShares(answers), ", "); got != want+", "+want {
			t.Errorf("got %s, want %s twice", got, want)
		}
	}
}
