package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// codeByHand holds the ISO 3166-2 codes of the subdivisions that DB-IP names differently from CLDR, or for which CLDR has
// several codes. "" leaves the networks at the center of their country.
var codeByHand = map[string]string{
	"CN-Inner Mongolia":                  "CN-NM",
	"IN-Andaman and Nicobar":             "IN-AN",
	"IN-Chhattisgarh":                    "IN-CG",
	"IN-Telangana":                       "IN-TS",
	"IN-Uttarakhand":                     "IN-UK",
	"IN-LA":                              "IN-JK", // GeoNames still has Ladakh in Jammu and Kashmir
	"RU-Adygeya Republic":                "RU-AD",
	"RU-Altay Kray":                      "RU-ALT",
	"RU-Arkhangelskaya":                  "RU-ARK",
	"RU-Bashkortostan Republic":          "RU-BA",
	"RU-Buryatiya Republic":              "RU-BU",
	"RU-Chechnya":                        "RU-CE",
	"RU-Chukotka":                        "RU-CHU",
	"RU-Chuvash Republic":                "RU-CU",
	"RU-Chuvashia":                       "RU-CU",
	"RU-Crimea":                          "",
	"RU-Ingushetiya Republic":            "RU-IN",
	"RU-Jaroslavl":                       "RU-YAR",
	"RU-Kabardino-Balkariya Republic":    "RU-KB",
	"RU-Kalmykiya Republic":              "RU-KL",
	"RU-Kamchatka":                       "RU-KAM",
	"RU-Karachayevo-Cherkesiya Republic": "RU-KC",
	"RU-Khabarovsk":                      "RU-KHA",
	"RU-Khakasiya Republic":              "RU-KK",
	"RU-Khanty-Mansia":                   "RU-KHM",
	"RU-Kharkivs’ka Oblast’":             "",
	"RU-Krasnodarskiy":                   "RU-KDA",
	"RU-Krasnoyarskiy":                   "RU-KYA",
	"RU-Kuzbass":                         "RU-KEM",
	"RU-Leningradskaya Oblast'":          "RU-LEN",
	"RU-Luhansk":                         "",
	"RU-Mariy-El Republic":               "RU-ME",
	"RU-Mordoviya Republic":              "RU-MO",
	"RU-Moscow Oblast":                   "RU-MOS",
	"RU-NEN":                             "RU-ARK", // it is part of that oblast, and none of its towns in DB-IP matches one in GeoNames
	"RU-North Ossetia":                   "RU-SE",
	"RU-North Ossetia–Alania":            "RU-SE",
	"RU-Orel Oblast":                     "RU-ORL",
	"RU-Perm":                            "RU-PER",
	"RU-Primorskiy (Maritime) Kray":      "RU-PRI",
	"RU-Primorye":                        "RU-PRI",
	"RU-Saratovskaya Oblast":             "RU-SAR",
	"RU-Sebastopol City":                 "",
	"RU-Smolenskaya Oblast’":             "RU-SMO",
	"RU-St.-Petersburg":                  "RU-SPE",
	"RU-Stavropol Kray":                  "RU-STA",
	"RU-Stavropol’ Kray":                 "RU-STA",
	"RU-Tatarstan Republic":              "RU-TA",
	"RU-Transbaikal Territory":           "RU-ZAB",
	"RU-Tyva Republic":                   "RU-TY",
	"RU-Udmurtiya Republic":              "RU-UD",
	"RU-Voronezj":                        "RU-VOR",
	"RU-Yamalo-Nenets":                   "RU-YAN",
	"RU-Zabaykalskiy (Transbaikal) Kray": "RU-ZAB",
}

// codeOf returns the ISO 3166-2 code of a place's subdivision, such as "US-CA", or "" if it is not to be embedded.
func codeOf(p geo.Place) string {
	if p.Subdivision == "" || !geo.HasBuiltinSubdivisions(p.Country) {
		return ""
	}

	code := p.Country + "-" + p.Subdivision
	if by, ok := codeByHand[code]; ok {
		return by
	}
	return code
}

// writeSubdivisionData writes the embedded prefix table of subdivisions. dir holds the files of DB-IP City Lite.
func writeSubdivisionData(file, dir, cityFile string) error {
	cities, err := readCities(cityFile)
	if err != nil {
		return err
	}

	var tables []*geo.Table
	for _, name := range []string{"dbip-city-ipv4.mmdb", "dbip-city-ipv6.mmdb"} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}

		t, err := geo.Load(b, name)
		if err != nil {
			return err
		}
		tables = append(tables, t)
	}

	centers, err := subdivisionCenters(slices.Concat(tables[0].Places(), tables[1].Places()), cities)
	if err != nil {
		return err
	}

	data, err := geo.EncodeSubdivisions(tables[0], tables[1], centers, codeOf)
	if err != nil {
		return err
	}

	fmt.Printf("%d subdivisions, %d bytes\n", len(centers), len(data))
	return os.WriteFile(file, data, 0o644)
}

// sameCityKm is how far apart DB-IP and GeoNames may put a city of one name for it to count as the same.
const sameCityKm = 25

// subdivisionCenters returns the center of population of each subdivision that the places are in. GeoNames has its own
// codes for subdivisions, so each is matched with the GeoNames division that most of its cities are in.
func subdivisionCenters(places []geo.Place, cities []city) (map[string]geo.Center, error) {
	named, divisions := map[[2]string][]city{}, map[[2]string]*centroid{}
	for _, c := range cities {
		name, division := [2]string{c.country, c.name}, [2]string{c.country, c.admin}
		named[name] = append(named[name], c)
		divisions[division] = cmp.Or(divisions[division], new(centroid))
		divisions[division].add(c.lat, c.lon, float64(c.population))
	}

	votes := map[string]map[string]int{} // by code, then by GeoNames division
	for _, p := range places {
		code := codeOf(p)
		if code == "" {
			continue
		}
		if votes[code] == nil {
			votes[code] = map[string]int{}
		}

		for _, c := range named[[2]string{p.Country, p.City}] {
			if geo.Distance(p.Point, geo.Point{Lat: c.lat, Lon: c.lon}) < sameCityKm {
				votes[code][c.admin]++
			}
		}
	}

	centers := map[string]geo.Center{}
	var unknown []string
	for _, code := range sortedKeys(votes) {
		if len(votes[code]) == 0 || len(code) > len("RU-MOW") || code != strings.ToUpper(code) {
			unknown = append(unknown, code)
			continue
		}

		admin := slices.MaxFunc(sortedKeys(votes[code]), func(a, b string) int { return votes[code][a] - votes[code][b] })
		division := divisions[[2]string{code[:2], admin}]
		lat, lon := division.point()
		centers[code] = geo.Center{Lat: lat, Lon: lon, Population: uint64(division.weight)}
	}

	if unknown != nil {
		return nil, fmt.Errorf("no code or no known city for the subdivisions %q: put them into codeByHand", unknown)
	}
	return centers, nil
}
