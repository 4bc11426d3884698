package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestCapacityDoesNotRepeatARegionAsItsProvider(t *testing.T) {
	var report api.CapacityReport
	for _, lost := range []string{"region/ap", "region/eu", "region/us", "provider/aws", "provider/gcp"} {
		report.Losses = append(report.Losses, api.Forecast{Lost: lost, Result: "ok"})
	}
	providers := map[string]string{"region/ap": "provider/aws", "region/us": "provider/aws", "region/eu": "provider/gcp"}

	var out strings.Builder
	printCapacity(&out, report, soleRegions(report.Losses, providers), nil)
	for text, want := range map[string]bool{
		"If region/eu is lost": true, "The same holds for provider/gcp": true, "If provider/gcp is lost": false,
		"If provider/aws is lost": true, "The same holds for provider/aws": false,
	} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("the output has %q: %t, want %t:\n%s", text, !want, want, &out)
		}
	}

	if sole := soleRegions(report.Losses[4:], providers); len(sole) > 0 {
		t.Errorf("a provider that was asked for alone is left out: %v", sole)
	}
}

func TestCapacitySaysThatADrainedRegionIsDown(t *testing.T) {
	report := api.CapacityReport{Losses: []api.Forecast{
		{Lost: "region/eu", Result: "ok", Targets: []api.ForecastLoad{{Target: "region/us", Result: "drained"}}},
		{Lost: "region/us", Result: "ok"},
	}}

	var out strings.Builder
	printCapacity(&out, report, nil, map[string]string{"region/us": "down, and drained"})
	eu, us, _ := strings.Cut(out.String(), "If region/us is lost")
	if !strings.Contains(eu, "down, and drained") || !strings.Contains(us, "It is already down, and drained.") {
		t.Errorf("got\n%s\nwant the state of region/us in its row and under its own loss", &out)
	}
}

func TestCapacityWarnsOfServersThatFailRequests(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	const warning = "warning: these forecasts judge load, and not errors. "
	if out, _ := runLine(t, addr, "capacity us-east", ""); strings.Contains(out, warning) {
		t.Errorf("got a warning without a failure:\n%s", out)
	}

	failures := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50, Settled: true}
	node.RecordVerdicts(policy.VerdictChange{Check: "web-eu/a@web", Status: policy.Up, Ramp: 100, Failures: failures})
	if out, _ := runLine(t, addr, "capacity us-east", ""); !strings.Contains(out, warning+"eu-central is unreliable") {
		t.Errorf("got\n%s\nwant a warning about eu-central", out)
	}
}
