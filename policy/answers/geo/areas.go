package geo

import (
	"slices"
	"strings"
)

// An area is a continent, a country, or a subdivision with its country. Its other fields are empty.
type area struct{ continent, country, subdivision string }

// areasOf returns the set of areas that contain one of the places.
func areasOf(places []Place) map[area]bool {
	areas := map[area]bool{}
	for i := range places {
		p := &places[i]
		areas[area{continent: p.Continent}] = true
		for _, subdivision := range []string{"", p.Subdivision, p.InnerSubdivision} {
			areas[area{country: p.Country, subdivision: subdivision}] = true
		}
	}
	return areas
}

// hasArea reports whether the database or an override puts a network in the area.
func (t *Table) hasArea(a area) bool { return t.areas[a] || t.withoutOverrides().areas[a] }

// HasContinent reports whether the table puts any network on a continent.
func (t *Table) HasContinent(code string) bool { return t.hasArea(area{continent: code}) }

// HasCountry reports whether the table puts any network in a country.
func (t *Table) HasCountry(code string) bool { return t.hasArea(area{country: code}) }

// HasSubdivision reports whether the table puts any network in a subdivision, such as "US-CA".
func (t *Table) HasSubdivision(code string) bool {
	country, subdivision, _ := strings.Cut(code, "-")
	return t.hasArea(area{country: country, subdivision: subdivision})
}

// Subdivisions returns the sorted codes of a country's subdivisions in the database, or their names where it has no code.
func (t *Table) Subdivisions(country string) (list []string) {
	for a := range t.withoutOverrides().areas {
		if a.country == country && a.subdivision != "" {
			list = append(list, a.subdivision)
		}
	}
	slices.Sort(list)
	return list
}

// HasASN reports whether the table has an ASN database in which any network belongs to an autonomous system.
func (t *Table) HasASN(asn uint32) bool {
	if t.asns == nil {
		return false
	}
	_, found := slices.BinarySearch(t.asns.numbers, asn)
	return found
}
