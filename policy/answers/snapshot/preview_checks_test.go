package snapshot

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// monitoredPlaces returns a state whose pools us and eu are up by the monitor m.
func monitoredPlaces() *policy.State {
	s := twoPlaces("", "IAD", "FRA")
	s.Feature = feature.Latest
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for _, pool := range twoRegions() {
		pool.Monitor = "m"
		s.Pools.Set(pool.Name, policy.Object[policy.Pool]{Rev: 1, Spec: pool})
		s.Verdicts.Set(pool.Name+"/a@m", policy.Verdict{Check: pool.Name + "/a@m", Status: policy.Up, Ramp: 100})
	}
	return s
}

// previewMonitor previews an edit of the monitor m.
func previewMonitor(t *testing.T, state *policy.State, edit func(*monitor.Monitor)) *Preview {
	m, _ := state.Monitors.Get("m")
	m.Rev++
	edit(&m.Spec)
	next := state.Clone()
	next.Monitors.Set("m", m)

	before := compile(t, nil, state)
	p, err := compile(t, before, next).Preview(before, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPreviewCountsRecheckedServices(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*monitor.Monitor)
		want int
	}{
		"another port":      {func(m *monitor.Monitor) { m.TCP = &monitor.TCPCheck{Port: 81} }, 1},
		"a shorter timeout": {func(m *monitor.Monitor) { m.Timeout = units.Duration(time.Millisecond) }, 1},
		"another quorum":    {func(m *monitor.Monitor) { m.Quorum.Agree = "any" }, 1},
		"a lower limit":     {func(m *monitor.Monitor) { m.MaxFailureRate = new(units.Percent(5)) }, 1},
		"the usual limit":   {func(m *monitor.Monitor) { m.MaxFailureRate = new(units.Percent(20)) }, 0},
		"a ramp":            {func(m *monitor.Monitor) { m.Ramp = units.Duration(time.Minute) }, 0},
	} {
		if p := previewMonitor(t, monitoredPlaces(), c.edit); p.Rechecked != c.want || len(p.Effects) > 0 {
			t.Errorf("%s: got %+v, want %d rechecked", name, p, c.want)
		}
	}
}

func TestPreviewOfLeavingABrownout(t *testing.T) {
	state := monitoredPlaces()
	state.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}, MaxFailureRateOff: true}})
	failures := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50}
	state.Verdicts.Set("us/a@m", policy.Verdict{Check: "us/a@m", Status: policy.Up, Ramp: 100, Failures: failures})

	p := previewMonitor(t, state, func(m *monitor.Monitor) { m.MaxFailureRateOff = false })
	if len(p.Effects) == 0 || p.Effects[0].Moves[0].From != "us" || p.Effects[0].Moves[0].To != "eu" {
		t.Fatalf("the effects are %+v", p.Effects)
	}

	targets := p.Settled.Forecast(0).Targets
	if !slices.ContainsFunc(targets, func(l capacity.TargetLoad) bool { return l.Target == "region/us" && l.Result == capacity.Unreliable }) {
		t.Errorf("the forecast has %+v", targets)
	}
}
