package web

import (
	"net/http"
	"net/netip"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"math"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

// LookupPlace responds with the location of an IP address.
func (s *server) LookupPlace(c *gin.Context, params api.LookupPlaceParams) {
	a, err := netip.ParseAddr(params.Address)
	if err != nil || a.Zone() != "" {
		s.writeError(c, apierr.Errorf(badRequest, "%q is not an IP address, such as 91.10.0.1 or 2001:db8::1", params.Address))
		return
	}

	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, snap.Locate(a))
}

// ListPoints responds with the coordinates of each region, so that a map needs no table of airports.
func (s *server) ListPoints(c *gin.Context) {
	state := s.cfg.Node.State()
	list := []api.RegionPoint{}
	for name, r := range state.Regions.All {
		if lat, lon, ok := r.Spec.Place.Coordinates(); ok {
			list = append(list, api.RegionPoint{Region: name, Lat: lat, Lon: lon})
		}
	}
	c.Header("ETag", entityTag(state.ConfigRevision))
	s.writeJSON(c, http.StatusOK, api.PointList{Items: list})
}

// ListCities searches the built-in list of cities by name, by distance, or both.
func (s *server) ListCities(c *gin.Context, params api.ListCitiesParams) {
	limit, err := pageLimit(params.Limit, 10)
	if err != nil {
		s.writeError(c, err)
		return
	}

	found := geo.SearchCities(params.Q)
	if params.Near != "" {
		point, ok := parsePoint(params.Near)
		if !ok {
			s.writeError(c, apierr.Errorf(badRequest, "the parameter \"near\" must be a latitude and a longitude in degrees, such as 50.1,8.7, not %q", params.Near))
			return
		}
		geo.SortByDistance(found, point)
	}

	list := api.CityList{Items: []api.City{}}
	for _, v := range found[:min(limit, len(found))] {
		list.Items = append(list.Items, api.City{
			Name: v.City, Country: v.Country, Subdivision: v.Subdivision,
			Lat: v.Point.Lat, Lon: v.Point.Lon, Population: v.Population, Client: "city/" + v.ID(),
		})
	}
	s.writeJSON(c, http.StatusOK, list)
}

// parsePoint parses "latitude,longitude" in degrees.
func parsePoint(text string) (geo.Point, bool) {
	first, second, _ := strings.Cut(text, ",")
	lat, errLat := strconv.ParseFloat(strings.TrimSpace(first), 64)
	lon, errLon := strconv.ParseFloat(strings.TrimSpace(second), 64)
	return geo.Point{Lat: lat, Lon: lon}, errLat == nil && errLon == nil && math.Abs(lat) <= 90 && math.Abs(lon) <= 180
}
