package main

import (
	_ "embed"
	"fmt"
	"strings"
)

// clouds has one cloud region per line: provider/region, then its location. That is either "IATA:" and an airport, or
// a country, a first-level division (or "-") and the provider's published city, as GeoNames spells it.
//
//go:embed clouds.tsv
var clouds string

// cloudRegions returns the coordinates of the regions in clouds.tsv, by provider/region.
func cloudRegions(cities []city, airports map[string][2]float64) (map[string][2]float64, error) {
	regions := map[string][2]float64{}
	var problems []string
	for i, line := range strings.Split(clouds, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		point, key, err := cloudRegion(strings.Split(line, "\t"), cities, airports)
		if err == nil {
			if _, twice := regions[key]; twice {
				err = fmt.Errorf("%s is there twice", key)
			}
		}

		if err != nil {
			problems = append(problems, fmt.Sprintf("clouds.tsv:%d: %v", i+1, err))
			continue
		}
		regions[key] = point
	}

	if problems != nil {
		return nil, fmt.Errorf("%s", strings.Join(problems, "\n"))
	}
	return regions, nil
}

// cloudRegion resolves the fields of one line of clouds.tsv to coordinates.
func cloudRegion(fields []string, cities []city, airports map[string][2]float64) (point [2]float64, key string, err error) {
	key = fields[0]
	if key != strings.ToLower(key) || strings.Count(key, "/") != 1 {
		return point, key, fmt.Errorf("%q is not provider/region in lower case", key)
	}

	switch {
	case len(fields) == 2 && strings.HasPrefix(fields[1], "IATA:"):
		point, ok := airports[fields[1][len("IATA:"):]]
		if !ok {
			return point, key, fmt.Errorf("%s: no airport %s", key, fields[1])
		}
		return point, key, nil
	case len(fields) == 4:
		admin := strings.Trim(fields[2], "-")
		c, err := findCity(cities, fields[1], admin, fields[3])
		return [2]float64{c.lat, c.lon}, key, err
	}

	return point, key, fmt.Errorf("%q: want provider/region, country, division, city, or provider/region, IATA:code", strings.Join(fields, " "))
}
