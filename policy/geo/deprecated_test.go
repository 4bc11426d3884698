package geo

import (
	"slices"
	"testing"
)

func TestOrder(t *testing.T) {
	candidates := []Candidate{{Point: frankfurt}, {Point: singapore, Located: true}, {Point: virginia, Located: true}}
	check := func(what string, located bool, want ...uint8) {
		t.Helper()
		if got := Order(frankfurt, located, candidates, 0); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", what, got, want)
		}
	}

	check("by distance", true, 2, 1, 0)
	check("client without a place", false, 0, 1, 2)
	candidates[1].Bias = 50
	check("with a bias", true, 1, 2, 0)
}
