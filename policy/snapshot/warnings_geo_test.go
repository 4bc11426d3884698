package snapshot

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/location"
)

// twoPlaces returns a state with a service over pools at two airports.
func twoPlaces(geolocation string, airports ...string) *policy.State {
	s := policy.NewState()
	s.Cluster.Geolocation = geolocation
	for i, pool := range twoRegions() {
		region := policy.Region{Name: pool.Region, Place: &location.Place{IATA: airports[i]}}
		s.Regions.Set(region.Name, policy.Object[policy.Region]{Rev: 1, Spec: region})
		s.Pools.Set(pool.Name, policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	}

	s.Services.Set("www.example.com", policy.Object[policy.Service]{Rev: 1, Spec: service("www.example.com", nearest("us", "eu"))})
	return s
}

func TestRegionsThatTheDataConfuses(t *testing.T) {
	for _, c := range []struct{ data, a, b, want string }{
		{"", "IAD", "PDX", `all clients in US at one point, so they all go to the same one; add "geolocation: subdivisions"`},
		{"", "IAD", "FRA", ""},
		{policy.GeolocationSubdivisions, "IAD", "PDX", ""},
		{policy.GeolocationSubdivisions, "SFO", "LAX", "all clients in US-CA at one point, so they all go to the same one; load a City database"},
		{policy.GeolocationSubdivisions, "FRA", "BER", "all clients in DE at one point"},
	} {
		s := compile(t, nil, twoPlaces(c.data, c.a, c.b))
		got := strings.Join(slices.DeleteFunc(s.Warnings(), func(w string) bool { return !strings.Contains(w, "at one point") }), "\n")
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%+v: got %q", c, got)
		}
		if note := s.GeolocationNote(); (note != "") != strings.Contains(c.want, "geolocation: subdivisions") {
			t.Errorf("%+v: the note is %q", c, note)
		}
	}
}

func TestPreviewOfSwitchingGeolocation(t *testing.T) {
	state := twoPlaces("", "IAD", "PDX")
	before, next := compile(t, nil, state), state.Clone()
	next.Cluster.Geolocation = policy.GeolocationSubdivisions
	p, err := compile(t, before, next).Preview(before, nil)
	if err != nil || len(p.Effects) == 0 {
		t.Fatalf("got %+v, %v", p, err)
	}

	moves := p.Effects[0].AllMoves()
	i := slices.IndexFunc(moves, func(m Move) bool { return m.Country == "US" && m.From == "us" })
	if i < 0 || moves[i].OfCountry < 0.15 || moves[i].OfCountry > 0.4 { // about a quarter of Americans live in the west
		t.Errorf("the moves are %+v", moves)
	}
}
