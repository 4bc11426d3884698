package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
)

// A city is listed if it has minPopulation people, or is among the largest minPerCountry of its country.
const (
	minPopulation = 100_000
	minPerCountry = 3
)

// writeCityList writes the searchable city list, largest first.
func writeCityList(file string, cities []city) error {
	cities = slices.Clone(cities)
	slices.SortStableFunc(cities, func(a, b city) int { return cmp.Compare(b.population, a.population) })
	var out bytes.Buffer
	listed, perCountry := map[string]bool{}, map[string]int{}
	for _, c := range cities {
		if c.country != "US" { // elsewhere, most of GeoNames' division codes are not ISO 3166-2
			c.admin = ""
		}

		id := c.name + "\t" + c.country + "\t" + c.admin
		if listed[id] || (c.population < minPopulation && perCountry[c.country] >= minPerCountry) {
			continue
		}

		listed[id] = true
		perCountry[c.country]++
		fmt.Fprintf(&out, "%s\t%.2f %.2f %d\n", id, c.lat, c.lon, c.population)
	}

	return os.WriteFile(file, out.Bytes(), 0o644)
}
