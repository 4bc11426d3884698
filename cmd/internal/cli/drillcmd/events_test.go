package drillcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestEachEventHasOneLine(t *testing.T) {
	var out strings.Builder
	p := newEventPrinter(&out, &out)
	now := time.Now()
	expect := func(r api.Drill, want string) {
		t.Helper()
		out.Reset()
		now = now.Add(heldUpAfter)
		p.print(r, now)

		if got := out.String(); !strings.Contains(got, want) || strings.Count(got, "\n") != min(len(want), 1) {
			t.Errorf("printed %q, want only %q", got, want)
		}
	}

	r := api.Drill{
		Steps:    []api.DrillStepRun{{Name: "window", Kind: "window", WaitingFor: "node ns3"}},
		Timeline: []api.DrillNote{{Code: "step-started", Text: "window"}},
	}
	expect(r, "")
	expect(r, "for node ns3")
	expect(r, "")

	r.Steps[0].WaitingFor = drill.AwaitedCaches
	r.Timeline[0] = api.DrillNote{Code: "window-open", Text: "it closes in 5s"} // a full timeline does not grow
	expect(r, "it closes in 5s")
	expect(r, "")
}

func TestSimulatedOutageIsNoDrain(t *testing.T) {
	var out strings.Builder
	newEventPrinter(&out, &out).print(api.Drill{
		Steps:    []api.DrillStepRun{{Name: "outage", Kind: "outage", Phase: "draining"}},
		Timeline: []api.DrillNote{{Phase: "draining", Text: "outage: the nodes found server web/a down after 2s"}},
	}, time.Now())

	if want := "00:00:00.0  simulated outage the nodes found server web/a down after 2s\n"; out.String() != want {
		t.Errorf("printed %q, want %q", &out, want)
	}
}
