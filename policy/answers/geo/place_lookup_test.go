package geo

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/location"
)

var (
	virginia  = Point{38.95, -77.45}
	frankfurt = Point{50.11, 8.68}
	singapore = Point{1.35, 103.99}
)

// TestPlaceTable spot-checks the generated airports and cloud regions, which
// share their sources with this package's data.
func TestPlaceTable(t *testing.T) {
	for _, c := range []struct {
		place location.Place
		near  Point
		km    float64
	}{
		{location.Place{IATA: "IAD"}, virginia, 5},
		{location.Place{IATA: "fra"}, frankfurt, 15},
		{location.Place{IATA: "SIN"}, singapore, 5},
		{location.Place{IATA: "SYD"}, Point{-33.95, 151.18}, 5},
		{location.Place{IATA: "AKL"}, Point{-37.01, 174.79}, 5},
		{location.Place{IATA: "EZE"}, Point{-34.82, -58.54}, 5},
		{location.Place{Cloud: "aws/us-east-1"}, virginia, 50},
		{location.Place{Cloud: "AWS/eu-central-1"}, frankfurt, 10},
		{location.Place{Cloud: "gcp/us-central1"}, Point{41.26, -95.86}, 20},
		{location.Place{Cloud: "gcp/asia-southeast1"}, singapore, 30},
		{location.Place{Cloud: "azure/westeurope"}, Point{52.37, 4.9}, 20},
		{location.Place{Cloud: "oci/us-phoenix-1"}, Point{33.45, -112.07}, 20},
		{location.Place{Cloud: "hetzner/fsn1"}, Point{50.48, 12.36}, 20},
		{location.Place{Cloud: "digitalocean/blr1"}, Point{12.97, 77.59}, 20},
		{location.Place{Cloud: "linode/us-east"}, Point{40.74, -74.17}, 20},
		{location.Place{Cloud: "ovh/gra"}, Point{50.99, 2.13}, 20},
		{location.Place{Cloud: "fly/lhr"}, Point{51.47, -0.46}, 20},
	} {
		lat, lon, ok := c.place.Coordinates()
		if km := Distance(Point{lat, lon}, c.near); !ok || km > c.km {
			t.Errorf("%+v is at %v, %v, %.0f km from %v", c.place, lat, lon, km, c.near)
		}
	}
}
