package location

import (
	"math"
	"strings"
	"testing"
)

func TestPlaceCoordinates(t *testing.T) {
	near := func(p *Place, lat, lon float64) {
		t.Helper()
		a, o, ok := p.Coordinates()
		if !ok || math.Abs(a-lat) > 0.5 || math.Abs(o-lon) > 0.5 {
			t.Errorf("%+v is at %v %v (%v), want near %v %v", *p, a, o, ok, lat, lon)
		}
	}

	near(&Place{IATA: "IAD"}, 38.94, -77.46) // Washington Dulles
	near(&Place{IATA: "fra"}, 50.03, 8.57)
	near(&Place{IATA: "SIN"}, 1.36, 103.99)
	near(&Place{Cloud: "aws/eu-central-1"}, 50.11, 8.68)
	near(&Place{Lat: new(-33.5), Lon: new(179.9)}, -33.5, 179.9)
	near(&Place{Lat: new(0.0), Lon: new(0.0)}, 0, 0)

	for _, p := range []*Place{nil, {}, {IATA: "QQQ"}, {Cloud: "x/y"}, {Lat: new(1.0)}} {
		if lat, lon, ok := p.Coordinates(); ok {
			t.Errorf("%+v is at %v %v", p, lat, lon)
		}
	}

	for code, c := range airports {
		if len(code) != 3 || math.Abs(c[0]) > 90 || math.Abs(c[1]) > 180 {
			t.Errorf("airport %q at %v", code, c)
		}
	}

	for code, c := range cloudRegions {
		if !strings.Contains(code, "/") || code != strings.ToLower(code) || math.Abs(c[0]) > 90 || math.Abs(c[1]) > 180 {
			t.Errorf("cloud region %q at %v", code, c)
		}
	}
}
