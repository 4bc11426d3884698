package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestIncidentTellsEachFactOnce(t *testing.T) {
	const cause = "Region sa went down: refused."
	server := api.IncidentServer{Endpoint: "endpoint/www/server-1", Name: "192.0.2.1", Error: "refused"}

	var out strings.Builder
	printIncident(&out, api.Incident{
		Summary: []string{cause, "A note."}, Notes: []string{"A note."}, Timeline: []api.IncidentEvent{{Text: cause}},
		Servers: []api.IncidentServer{server, server}, ServerCount: 2, Machines: []api.IncidentServer{server}, MachineCount: 1,
	})

	for _, fact := range []string{"refused", "192.0.2.1", "A note"} {
		if got := strings.Count(out.String(), fact); got != 1 {
			t.Errorf("%q is told %d times, want once:\n%s", fact, got, &out)
		}
	}
}

func TestFailoverCostLeavesOutZeros(t *testing.T) {
	for cost, want := range map[api.FailoverCost]string{
		{Pools: 27}:       "Some clients were sent to a failed pool for 27s.\n",
		{NotMeasured: 60}: "No clients were sent to a failed server in the 40s measured.\n",
	} {
		var out strings.Builder
		printFailoverCost(&out, api.AvailabilityPeriod{Up: 100, Failovers: &cost})
		if out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	}
}
