package suggest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

const (
	// Places this close together, in kilometres, count as one.
	samePlace = 100
	// Beyond this distance, an address contradicts a region's name. Its location may be the middle of a large country.
	farApart = 3000
	// From this population, a name is taken to mean the city.
	largeCity = 500_000

	placeForms = "an airport code (FRA), a cloud region (aws/eu-central-1), a large city nearby (Portland, OR), or coordinates (50.1,8.7)"
)

// plainWords are names that people give a region without meaning the airport of that code.
var plainWords = strings.Fields(`act alt api app aws bak big bkp box cdn col dev dmz dns drs eur ext far foo bar gcp hot hub int lab
	lan loc low mid net new oci off old one ops our out ovh pod pop prd pre pri pro pub red reg res sby sec srv stb stg sub ten ter
	tmp top tst two uat usa use usw vpc vps wan web www`)

// A guess is a place, with what it was derived from.
type guess struct {
	place  *location.Place
	source string
	weak   bool // it may be a coincidence, so an address overrules it
}

// placeSites adds the regions that do not exist yet, and notes where each one is.
func (b *builder) placeSites(sites []*site) {
	needed := !b.in.Failover && len(sites) > 1
	regionAt := map[geo.Point]string{}
	for _, s := range sites {
		place := b.placeSite(s, needed, "steer by failover")
		if place == nil || !needed {
			continue
		}

		if other, ok := regionAt[pointOf(place)]; ok {
			b.warn("regions %s and %s have the same place, so they share their clients", other, s.region)
		}
		regionAt[pointOf(place)] = s.region
	}
}

// placeSite is like placeSites for one site, whose place it returns. needed says whether steering depends on that, and
// otherwise what the user can do instead of giving one.
func (b *builder) placeSite(s *site, needed bool, otherwise string) *location.Place {
	existing := b.State.Region(s.region)
	if existing != nil && (existing.Place != nil || !needed) {
		agrees := func(g guess) bool { return existing.Place != nil && distance(g.place, existing.Place) < samePlace }
		if s.givenPlace != "" && !slices.ContainsFunc(parsePlace(s.givenPlace), agrees) {
			b.problems.Add(s.at+"/place", "region %s exists, and is not at %q; edit the region, or use another name",
				s.region, s.givenPlace)
		}

		b.note("Region %s exists already.", s.region)
		return existing.Place
	}

	g := b.guessPlace(s)
	switch {
	case g.place == nil && s.givenPlace != "":
		b.problems.Add(s.at+"/place", "%q is not a known place, or could mean several; give %s%s",
			s.givenPlace, placeForms, similarCities(s.givenPlace))
	case s.badAddress: // once corrected, it may give the place
	case g.place == nil && needed:
		b.problems.Add(s.at+"/place", "neither its name nor its addresses say where region %s is; "+
			"%s, or give its place as %s", s.region, otherwise, placeForms)
	case g.place == nil:
		b.note("Region %s has no place, and this service needs none.", s.region)
	case existing != nil:
		s.branchPlace = g.place
		b.note("Region %s exists without a place. This service puts it near %s (from %s).", s.region, cityNear(g.place), g.source)
	default:
		b.note("Region %s is near %s (from %s).", s.region, cityNear(g.place), g.source)
	}

	if existing == nil {
		region := policy.Region{Name: s.region, Place: g.place}
		b.out.Document.Regions = append(b.out.Document.Regions, region)
		b.create(map[string]any{"region": region})
	}
	return g.place
}

// guessPlace returns the place given for a site, or else that of its name or its addresses. If a text has several
// meanings, the addresses choose among them. They also overrule a name that is an airport code.
func (b *builder) guessPlace(s *site) guess {
	located := b.locate(s.endpoints)
	meanings, by, fallback := placesNamed(s.region), "its name", located
	if s.givenPlace != "" {
		meanings, by, fallback = parsePlace(s.givenPlace), strconv.Quote(s.givenPlace), guess{}
	}

	if located.place != nil {
		for _, g := range meanings {
			if distance(g.place, located.place) < farApart {
				return g
			}
		}
		meanings = slices.DeleteFunc(meanings, func(g guess) bool { return g.weak })
	}
	if len(meanings) == 0 {
		return fallback
	}

	g := meanings[0]
	if located.place != nil && s.givenPlace == "" && g.place.IATA != "" { // as in aus, can or ind, it may stand for a country
		b.warn("region %s is placed near %s by %s, although its name is also the airport code of %s; check the region's place",
			s.region, cityNear(located.place), located.source, cityNear(g.place))
		return located
	}

	if located.place != nil {
		b.warn("region %s is placed near %s by %s, but %s seems to be near %s; check the region's place",
			s.region, cityNear(g.place), by, located.source, cityNear(located.place))
	} else if g.weak {
		b.warn("region %s is placed near %s by %s, which may mean something else; check the region's place", s.region, cityNear(g.place), by)
	}
	return g
}

// locate returns the place of the first endpoint whose address is in the geolocation data.
func (b *builder) locate(endpoints []policy.Endpoint) guess {
	for _, e := range endpoints {
		for _, a := range e.Addrs() {
			if p := b.Snapshot.Locate(a).Point; p != nil {
				return guess{place: placeAt(*p), source: "the address " + a.String()}
			}
		}
	}
	return guess{}
}

// parsePlace returns the meanings of a text in one of placeForms, the likeliest first.
func parsePlace(text string) []guess {
	first, second, _ := strings.Cut(text, ",")
	lat, errLat := strconv.ParseFloat(strings.TrimSpace(first), 64)
	lon, errLon := strconv.ParseFloat(strings.TrimSpace(second), 64)
	if errLat == nil && errLon == nil && math.Abs(lat) <= 90 && math.Abs(lon) <= 180 {
		return []guess{{place: &location.Place{Lat: &lat, Lon: &lon}, source: "the coordinates"}}
	}

	if area, name, ok := splitArea(text); ok {
		var list []guess
		for _, area := range []string{area, "US-" + area} { // CA is Canada or California
			if city, ok := geo.FindCity(area + "/" + name); ok {
				list = append(list, guess{place: placeAt(city.Point), source: "the city's name"})
			}
		}
		if len(list) > 0 {
			return list
		}
	}

	list := placesNamed(text)
	if g, ok := airportNamed(text); ok && (len(list) == 0 || list[0].weak) {
		g.weak = g.weak && text != g.place.IATA // capitals say that a code is meant
		list = []guess{g}
	}

	// A smaller city must be named in full, and no larger one may begin like it, as Virginia Beach does.
	words := func(s string) int { return len(strings.Fields(strings.ReplaceAll(s, "-", " "))) }
	if city, ok := geo.FindCity(text); ok && words(city.City) == words(text) {
		if larger := cmp.Or(geo.SearchCities(text)...); !strings.HasPrefix(larger.City, city.City+" ") {
			list = append(list, guess{place: placeAt(city.Point), source: "the city's name", weak: city.Population < largeCity})
		}
	}
	return list
}

// splitArea separates the code of a country or US state from a city's name, in "Portland, OR" or "US-OR/Portland".
func splitArea(text string) (area, name string, ok bool) {
	if area, name, ok = strings.Cut(text, "/"); !ok {
		name, area, _ = strings.Cut(text, ",")
		area, _, _ = strings.Cut(area, ",")
	}

	area = strings.ToUpper(strings.TrimSpace(area))
	if area == "UK" {
		area = "GB"
	}
	return area, strings.TrimSpace(name), area != ""
}

// similarCities returns the end of a refusal, with the known cities that a text may mean, or that are in its area.
func similarCities(text string) string {
	area, name, hasArea := splitArea(text)
	cities := geo.SearchCities(name)
	if len(cities) == 0 && hasArea {
		all := geo.SearchCities("")
		cities = slices.DeleteFunc(slices.Clone(all), func(c geo.City) bool { return c.Subdivision != area })
		cities = append(cities[:min(len(cities), 4)], slices.DeleteFunc(all, func(c geo.City) bool { return c.Country != area })...)
	}
	if len(cities) == 0 || len(name) < 4 {
		return ""
	}

	var names []string
	for _, c := range cities[:min(len(cities), 5)] {
		names = append(names, strconv.Quote(c.City+", "+cmp.Or(c.Subdivision, c.Country)))
	}
	return "; known cities include " + strings.Join(names, ", ")
}

// airportNamed returns the place of an airport code. Most words of three letters are one, so it is weak unless many
// people live around it.
func airportNamed(code string) (guess, bool) {
	airport := &location.Place{IATA: strings.ToUpper(code)}
	if _, _, ok := airport.Coordinates(); !ok {
		return guess{}, false
	}

	point, population := pointOf(airport), 0
	for _, city := range geo.SearchCities("") {
		if geo.Distance(point, city.Point) < samePlace {
			population += city.Population
		}
	}
	return guess{place: airport, source: "the airport code " + airport.IATA, weak: population < largeCity/2}, true
}

// placesNamed returns the places that a region's name may stand for, the likeliest first.
func placesNamed(name string) []guess {
	name = strings.ToLower(strings.ReplaceAll(name, "/", "-"))
	stem := strings.TrimRight(name, "-_0123456789")

	var clouds []guess
	for _, id := range location.CloudRegions() {
		provider, region, _ := strings.Cut(id, "/")
		rest, ok := strings.CutPrefix(region, strings.TrimPrefix(name, provider+"-"))
		isFirst := name == stem && (rest == "-1" || rest == "1") // us-east stands for us-east-1
		if ok && (rest == "" || isFirst) {
			clouds = append(clouds, guess{place: &location.Place{Cloud: id}, source: "the cloud region " + id})
		}
	}

	list := clouds
	if g, ok := airportNamed(stem); ok && !slices.Contains(plainWords, stem) {
		// A provider's code, such as Hetzner's ash, may also be that of an unrelated airport.
		if len(clouds) > 0 && distance(clouds[0].place, g.place) < samePlace {
			g.weak = false
			list = slices.Insert(list, 0, g)
		} else {
			list = append(list, g)
		}
	}

	// Words such as "south" and "virginia" begin or are the names of towns, so the match must be a strong one.
	words := strings.NewReplacer("-", " ", "_", " ").Replace(stem)
	city, ok := geo.FindCity(words)
	if ok && city.Population >= largeCity && (len(words) >= 8 || !strings.ContainsAny(city.City, " -")) {
		list = append(list, guess{place: placeAt(city.Point), source: "the city's name"})
	}
	return list
}

// cityNear names the largest city around a place, or else the closest one.
func cityNear(place *location.Place) string {
	point, cities := pointOf(place), geo.SearchCities("") // by population
	city := slices.MinFunc(cities, func(a, b geo.City) int {
		return cmp.Compare(max(geo.Distance(point, a.Point), samePlace/2), max(geo.Distance(point, b.Point), samePlace/2))
	})
	return fmt.Sprintf("%s, %s", city.City, city.Country)
}

func placeAt(p geo.Point) *location.Place {
	return &location.Place{Lat: new(math.Round(p.Lat*100) / 100), Lon: new(math.Round(p.Lon*100) / 100)}
}

func pointOf(p *location.Place) geo.Point {
	lat, lon, _ := p.Coordinates()
	return geo.Point{Lat: lat, Lon: lon}
}

func distance(a, b *location.Place) float64 { return geo.Distance(pointOf(a), pointOf(b)) }
