package geo

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// cityData has one city per line, largest first: name, country, US state, then "lat lon population".
//
//go:embed cities.gen.tsv
var cityData string

// City is an entry in the built-in list from GeoNames. Only cities in the US have a Subdivision.
type City struct {
	Place
	Population int
	key        string // the name, folded for searching
}

// ID identifies the city for FindCity: "DE/Berlin" or "US-OR/Portland".
func (c City) ID() string { return c.area() + "/" + c.City }

// area returns the country code, with the subdivision if there is one: "DE" or "US-OR".
func (c City) area() string { return strings.TrimSuffix(c.Country+"-"+c.Subdivision, "-") }

// cities returns the built-in city list, largest first. It is parsed on first use.
var cities = sync.OnceValue(func() (list []City) {
	for line := range strings.Lines(cityData) {
		fields := strings.Split(line, "\t")
		c := City{key: foldName(fields[0])}
		c.Place, _ = CountryPlace(fields[1])
		c.City, c.Subdivision = fields[0], fields[2]
		if _, err := fmt.Sscan(fields[3], &c.Point.Lat, &c.Point.Lon, &c.Population); err != nil {
			panic("geo: the built-in city list is damaged: " + err.Error()) // a test reads all of it
		}
		list = append(list, c)
	}

	return list
})

// plainLetters maps the letters that Unicode does not decompose to ASCII.
var plainLetters = strings.NewReplacer("ł", "l", "ø", "o", "đ", "d", "ð", "d", "ı", "i", "ß", "ss", "æ", "ae", "-", " ")

// foldName removes case, accents and punctuation.
func foldName(name string) string {
	letters := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == ' ' {
			return r
		}
		return -1
	}, plainLetters.Replace(strings.ToLower(norm.NFD.String(name))))
	return strings.Join(strings.Fields(letters), " ")
}

// SearchCities returns the cities whose name starts with query, then those with a later word that does.
// Each group is sorted by population.
func SearchCities(query string) []City {
	key := foldName(query)
	var first, rest []City
	for _, c := range cities() {
		if strings.HasPrefix(c.key, key) {
			first = append(first, c)
		} else if strings.Contains(c.key, " "+key) {
			rest = append(rest, c)
		}
	}
	return append(first, rest...)
}

// FindCity looks up "Berlin", "CA/London" or "US-MA/Springfield" and returns the largest match.
// If no name matches in full, its first words will do: "Frankfurt" finds Frankfurt am Main.
func FindCity(id string) (City, bool) {
	area, name, ok := strings.Cut(id, "/")
	if !ok {
		area, name = "", id
	}

	key := foldName(name)
	var folded, partial City
	for _, c := range cities() {
		switch {
		case !strings.HasPrefix(c.key, key):
		case area != "" && !strings.EqualFold(area, c.Country) && !strings.EqualFold(area, c.area()):
		case c.ID() == id:
			return c, true
		case c.key == key:
			folded = cmp.Or(folded, c)
		case c.key[len(key)] == ' ':
			partial = cmp.Or(partial, c)
		}
	}

	found := cmp.Or(folded, partial)
	return found, found.Located
}

// SortByDistance puts the cities nearest to a point first.
func SortByDistance(list []City, from Point) {
	slices.SortFunc(list, func(a, b City) int { return cmp.Compare(Distance(from, a.Point), Distance(from, b.Point)) })
}
