package snapshot

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/model/location"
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

	moves := p.Effects[0].Moves
	i := slices.IndexFunc(moves, func(m Move) bool { return m.Country == "US" && m.From == "us" })
	if i < 0 || moves[i].OfCountry < 0.2 || moves[i].OfCountry > 0.32 { // about a quarter of Americans live in the west
		t.Errorf("the moves are %+v", moves)
	}
}

// By the census of 2020, California has 11.9% of the people, Texas 8.8%, Ohio 3.6% and Virginia 2.6%.
func TestPopulationFollowsPeople(t *testing.T) {
	s := compile(t, nil, twoPlaces(policy.GeolocationSubdivisions, "IAD", "PDX"))
	for _, byPlace := range []bool{true, false} {
		shares, all := map[string]float64{}, 0.0
		s.populationSamples(byPlace, func(v sample) {
			if p := s.geo.Places()[v.place]; p.Country == "US" {
				shares[p.Subdivision] += v.share
				all += v.share
			}
		})

		for state, want := range map[string]float64{"CA": 0.119, "TX": 0.088, "OH": 0.036, "VA": 0.026} {
			if got := shares[state] / all; got < want/1.5 || got > want*1.5 {
				t.Errorf("%s has %.3f of the clients in the US, want about %v", state, got, want)
			}
		}
	}
}

func TestDeferredGeolocationFollowsTheCluster(t *testing.T) {
	local := Local{Geo: geo.Deferred()}
	joining, err := Compile(nil, policy.NewState(), local)
	if err != nil || len(joining.geo.Places()) > 1 {
		t.Fatalf("a node without a cluster has loaded data: %v", err)
	}

	for _, data := range []string{"", policy.GeolocationSubdivisions} {
		state := twoPlaces(data, "IAD", "PDX")
		state.Cluster.ID = "c"
		s, err := Compile(joining, state, local)
		if err != nil {
			t.Fatal(err)
		}
		if len(s.geo.Places()) < 200 || s.geo.HasSubdivision("US-CA") != (data != "") {
			t.Errorf("%q: the data is %+v", data, s.geo.Source())
		}
	}
}
