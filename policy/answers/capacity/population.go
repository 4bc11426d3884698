package capacity

import (
	_ "embed" // for users.gen.tsv
	"strconv"
	"strings"
	"sync"
)

// usersTable lists country codes and thousands of internet users. users.sh builds it from data by Gapminder and the
// World Bank; see NOTICE.
//
//go:embed users.gen.tsv
var usersTable string

// users returns the number of internet users by country code, parsing usersTable on the first call.
var users = sync.OnceValue(func() map[string]float64 {
	m := map[string]float64{}
	for line := range strings.Lines(usersTable) {
		country, count, _ := strings.Cut(strings.TrimSpace(line), "\t")
		thousands, _ := strconv.ParseFloat(count, 64) // a test reads the table
		m[country] = 1000 * thousands
	}
	return m
})

// InternetUsers returns the estimated number of internet users in a country, by its ISO 3166-1 code. ok is false if
// there is no estimate, as for many territories.
func InternetUsers(country string) (n float64, ok bool) {
	n, ok = users()[country]
	return n, ok
}
