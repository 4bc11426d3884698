package cmdutil

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestForecastNamesTheSourceOfItsShare(t *testing.T) {
	for moved, want := range map[float64]string{
		0:   "0 % of clients move (weighted by request counts).\n  Where no clients were measured",
		0.5: "50 % of clients move (weighted by request counts and population).",
	} {
		var out strings.Builder
		PrintForecast(&out, "If region/eu is lost", &api.Forecast{Moved: moved, Sources: []string{"requests", "population"}}, true)
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in:\n%s", want, &out)
		}
	}
}

func TestForecastWithoutCapacityIsNotChecked(t *testing.T) {
	for limit, want := range map[float64]string{
		0:   "Capacity: not checked, because none is set\n",
		100: "Capacity: unknown\n  TARGET",
	} {
		f := &api.Forecast{
			Result:     "unknown",
			Targets:    []api.ForecastLoad{{Target: "region/eu", Affected: true}, {Target: "region/us", Limit: limit}},
			Unreported: []string{"region/eu"},
		}

		var out strings.Builder
		PrintForecast(&out, "Capacity", f, false)
		if got := out.String(); !strings.HasPrefix(got, want) || (limit == 0 && got != want) {
			t.Errorf("with a capacity of %v, got %q, want %q", limit, got, want)
		}
	}
}
