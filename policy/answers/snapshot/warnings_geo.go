package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// useSubdivisions tells how to switch to the built-in data with states and provinces.
const useSubdivisions = `add "geolocation: subdivisions" to the configuration, and see who moves with meridian plan`

// useCities tells how to locate clients more finely than the built-in data can.
const useCities = "load a City database (geo.database in the node's configuration)"

// locality is like [geo.Table.Locality] for a destination, with a cache.
func (s *Snapshot) locality(c geo.Candidate) (geo.Place, bool) {
	if !c.Located {
		return geo.Place{}, false
	}

	known, ok := s.census.localities.Load(c.Point)
	if !ok {
		place, _ := s.geo.Locality(c.Point)
		known, _ = s.census.localities.LoadOrStore(c.Point, place)
	}
	place := known.(geo.Place)
	return place, place.Located
}

// confusedPairs calls visit for each destination whose nearby clients the data puts at the same point as those of an
// earlier destination elsewhere.
func (s *Snapshot) confusedPairs(kind string, destinations []geo.Candidate, visit func(earlier, later int, at geo.Place)) {
	if kind == policy.BranchGeo || (kind == policy.BranchLatency && s.State.Latencies.Len() > 0) { // measurements may tell them apart
		return
	}

	first := map[geo.Place]int{}
	for i, c := range destinations {
		at, ok := s.locality(c)
		earlier, seen := first[at]
		switch {
		case !ok:
		case !seen:
			first[at] = i
		case destinations[earlier].Point != c.Point:
			visit(earlier, i, at)
		}
	}
}

// finerData tells how to get data that divides a country further.
func (s *Snapshot) finerData(country string) string {
	if s.geo.CanSubdivide() && geo.HasBuiltinSubdivisions(country) {
		return useSubdivisions
	}
	return useCities
}

// resolutionWarnings warns of the children of the ordered branch with an index that the data cannot tell apart.
func (s *Snapshot) resolutionWarnings(svc *Service, index int, n *steer.Node, add func(format string, args ...any)) {
	cf := svc.classifier
	s.confusedPairs(n.Kind, cf.rankers[index].candidates, func(earlier, later int, at geo.Place) {
		if !cf.isFirstChoice(index, n, earlier) || !cf.isFirstChoice(index, n, later) {
			return // the warning that no client reaches it says so
		}

		area := strings.TrimSuffix(at.Country+"-"+at.Subdivision, "-")
		add("the geolocation data cannot tell %s from %s: it puts all clients in %s at one point, so they all go to the same one; %s",
			n.Children[earlier].Path, n.Children[later].Path, area, s.finerData(at.Country))
	})
}

// GeolocationNote returns a note if the built-in data with subdivisions would steer some service better than the country
// data in use, and otherwise "".
func (s *Snapshot) GeolocationNote() string {
	if !s.geo.CanSubdivide() {
		return ""
	}

	var countries []string
	for _, cf := range s.classifiers {
		for _, r := range cf.rankers {
			s.confusedPairs(r.kind, r.candidates, func(_, _ int, at geo.Place) { countries = append(countries, at.Country) })
			for entry := range r.match {
				if country, _, isSubdivision := strings.Cut(entry, "-"); isSubdivision {
					countries = append(countries, country)
				}
			}
		}
	}

	countries = slices.DeleteFunc(countries, func(c string) bool { return !geo.HasBuiltinSubdivisions(c) })
	if len(countries) == 0 {
		return ""
	}

	slices.Sort(countries)
	return fmt.Sprintf("services steer within %s, but the cluster locates clients only by country; %s", strings.Join(slices.Compact(countries), ", "), useSubdivisions)
}
