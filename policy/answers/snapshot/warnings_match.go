package snapshot

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// maxMatchWarnings is the number of one match's entries that get a warning each.
const maxMatchWarnings = 10

// unmatchable describes the entries of a match that no client can meet with the loaded data. Each description continues
// "matches".
func (s *Snapshot) unmatchable(m *policy.Match) (list []string) {
	more := 0
	add := func(describe func() string) {
		if len(list) < maxMatchWarnings {
			list = append(list, describe())
		} else {
			more++
		}
	}

	for _, cidr := range m.CIDRs {
		if !geo.CanMatchClient(cidr) {
			add(func() string { return fmt.Sprintf("%s, which contains no clients: %s", cidr, unmatchableReason) })
		}
	}

	for _, asn := range m.ASNs {
		if source, ok := s.geo.ASNSource(); !ok {
			list = append(list, "AS numbers, but "+noASNDatabase)
			break
		} else if !s.geo.HasASN(asn) {
			add(func() string {
				return fmt.Sprintf("AS%d, which has no network in %s; check the number, or use cidrs", asn, source.Name)
			})
		}
	}

	for _, code := range m.Subdivisions {
		if s.geo.HasSubdivision(code) {
			continue
		}

		country, _, _ := strings.Cut(code, "-")
		source := s.geo.Source()
		if source.Subdivisions && !geo.HasBuiltinSubdivisions(country) {
			add(func() string {
				return fmt.Sprintf("the subdivision %s, but the built-in data does not divide %s: %s", code, country, useCities)
			})
			continue
		}
		if source.Kind != geo.KindCity && !source.Subdivisions {
			list = append(list, fmt.Sprintf("subdivisions, but %s has only countries: %s", cmp.Or(source.Name, "no geographic data"), s.finerData(country)))
			break
		}

		add(func() string {
			return fmt.Sprintf("the subdivision %s, which is not in %s%s", code, s.geo.Source().Name, s.subdivisionAdvice(code))
		})
	}

	for _, code := range m.Countries {
		if !s.geo.HasCountry(code) {
			add(func() string {
				return fmt.Sprintf("the country %s, which is not in the geographic data%s", code, countryAdvice(code))
			})
		}
	}

	for _, code := range m.Continents {
		if !s.geo.HasContinent(code) {
			add(func() string { return fmt.Sprintf("the continent %s, which is not in the geographic data", code) })
		}
	}

	if more > 0 {
		list = append(list, fmt.Sprintf("%d more entries that no client can meet", more))
	}
	return list
}

const noASNDatabase = "no ASN database is loaded: set geo.asn in the node's configuration"

// isoCountries maps codes that people use for a country to its code in ISO 3166-1.
var isoCountries = map[string]string{"UK": "GB", "EN": "GB", "EL": "GR", "JA": "JP", "KO": "KR", "DA": "DK", "CS": "CZ", "ZH": "CN", "FX": "FR"}

// countryAdvice returns the end of a warning about an unknown country code, or "".
func countryAdvice(code string) string {
	switch {
	case isoCountries[code] != "":
		return "; did you mean " + isoCountries[code] + "?"
	case code == "EU", code == "OC", code == "AN":
		return "; for the continent, write continents: [" + code + "]"
	}
	return ""
}

// subdivisionAdvice returns the end of a warning about a subdivision that the City database lacks.
func (s *Snapshot) subdivisionAdvice(code string) string {
	const most = 12
	country, rest, _ := strings.Cut(code, "-")
	switch known := s.geo.Subdivisions(country); {
	case isoCountries[country] != "":
		return "; did you mean " + isoCountries[country] + "-" + rest + "?"
	case len(known) == 0:
		return "; it has no subdivisions of " + country + ", so match the country or cidrs"
	case len(known) > most:
		return fmt.Sprintf("; for %s it has %s (meridian geo lookup ADDRESS shows a client's)", country, message.List(known, most))
	default:
		return fmt.Sprintf("; for %s it has %s", country, strings.Join(known, ", "))
	}
}

// placeWarnings warns of an override that applies to no client, or whose country is a mistake for another code.
func (s *Snapshot) placeWarnings(key string, o *location.Override) (list []string) {
	switch source, loaded := s.geo.ASNSource(); {
	case o.ASN == 0 && !geo.CanMatchClient(o.CIDR):
		list = append(list, fmt.Sprintf("place %s matches no client: %s", key, unmatchableReason))
	case o.ASN != 0 && !loaded:
		list = append(list, fmt.Sprintf("place %s matches no client, because %s", key, noASNDatabase))
	case o.ASN != 0 && !s.geo.HasASN(o.ASN):
		list = append(list, fmt.Sprintf("place %s matches no client, because it has no network in %s", key, source.Name))
	}

	if code := isoCountries[o.Country]; code != "" {
		list = append(list, fmt.Sprintf("place %s: %s is not a country in ISO 3166-1; did you mean %s?", key, o.Country, code))
	}
	return list
}
