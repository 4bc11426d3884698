package suggest

import (
	"math"
	"reflect"
	"testing"
)

// A server's address reads back as it is shown.
func FuzzServer(f *testing.F) {
	for _, seed := range []string{"192.0.2.10", " [2001:db8::10] ", "2001:db8::10+::ffff:192.0.2.10", "LB.example.net.", "192.0.2.10:80", "192.0.2.1+"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		want, err := parseServer(text)
		if err != nil {
			return
		}

		if got, err := parseServer(addressOf(&want)); !reflect.DeepEqual(got, want) {
			t.Errorf("%q is shown as %q, which gives %+v, %v; want %+v", text, addressOf(&want), got, err, want)
		}
	})
}

// Every meaning of a place is on Earth.
func FuzzPlace(f *testing.F) {
	for _, seed := range []string{"FRA", "aws/eu-central-1", "Portland, OR", "US-OR/Portland", "London, UK", "50.1, 8.7", "NaN,1", "us-east", "São Paulo"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		similarCities(text) // must not panic

		for _, g := range parsePlace(text) {
			lat, lon, ok := g.place.Coordinates()
			if onEarth := math.Abs(lat) <= 90 && math.Abs(lon) <= 180; !ok || !onEarth {
				t.Errorf("%q gives %v, %v, %v from %s", text, lat, lon, ok, g.source)
			}
		}
	})
}
