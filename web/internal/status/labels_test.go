package status

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// stateWith returns a state whose service fails over from the pool web, in the region us, to the pool spare. web has
// an endpoint e0, e1 and so on for each status.
func stateWith(probes ...policy.Status) *policy.State {
	s := policy.NewState()
	s.Feature = feature.Latest
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us"}})

	web := policy.Pool{Name: "web", Region: "us", Monitor: "m"}
	for i, status := range probes {
		name := fmt.Sprint("e", i)
		web.Endpoints = append(web.Endpoints, policy.Endpoint{Name: name, Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})})
		s.Verdicts.Set("web/"+name+"@m", policy.Verdict{Check: "web/" + name + "@m", Status: status, Ramp: 100})
	}
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: web})

	spare := policy.Pool{Name: "spare", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.99")}}}
	s.Pools.Set("spare", policy.Object[policy.Pool]{Spec: spare})

	steer := policy.Steering{Failover: []policy.Branch{{Pool: "web"}, {Pool: "spare"}}}
	s.Services.Set("www.example.com", policy.Object[policy.Service]{Spec: policy.Service{Name: dnszone.MustName("www.example.com"), Steer: steer}})
	return s
}

func compile(t *testing.T, s *policy.State) *snapshot.Snapshot {
	t.Helper()
	snap, err := snapshot.Compile(nil, s, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}
	return snap
}

// addFailover adds a real failover of the region us, which has made some controls.
func addFailover(s *policy.State, phase string, controls ...string) {
	r := policy.Drill{ID: "d281", Real: true, Phase: phase, Steps: []policy.DrillStepRun{{Controls: controls}}}
	r.Plan.Name = "leave-us"
	r.Plan.Steps = []policy.DrillStep{{Drain: []string{"region/us"}}}
	s.Drills.Set(r.ID, r)
}

func TestLabelsHideNoFailure(t *testing.T) {
	const up, down, unknown = policy.Up, policy.Down, policy.Unknown
	type probes = []policy.Status

	drain := policy.Control{Action: policy.Drain, Target: "region/us"}
	drainOne := policy.Control{Action: policy.Drain, Target: "endpoint/web/e0"}
	simulated := policy.Control{Action: policy.ForceDown, Target: "region/us", Drill: "d7"}

	for _, c := range []struct {
		probes   probes
		control  policy.Control
		failover bool
		region   string // the tone and text of its label
		own      string // the same for the control, if that differs
	}{
		{probes{down}, drain, true, "down: down, and kept out by failover d281", ""},
		{probes{up}, drain, true, "drained: up, but kept out by failover d281", ""},
		{probes{down}, drain, false, "down: down, and drained", ""},
		{probes{up, down}, drain, false, "degraded: partly down, and drained", ""},
		{probes{up, unknown}, drain, false, "drained: drained, and not measured", ""},
		{probes{up, up}, drain, false, "drained: drained", ""},
		{probes{down, up}, drainOne, false, "up: up, with 1 of 2 down and drained", "down: down, and drained"},
		{probes{down, down}, drainOne, false, "down: down, and partly drained", "down: down, and drained"},
		{probes{up}, simulated, false, "down: down (simulated outage)", ""},
		{probes{down}, simulated, false, "down: down, and in a simulated outage", ""},
		{probes{up, down}, policy.Control{Action: policy.ForceDown, Target: "endpoint/web/e0", Drill: "d7"}, false, "down: down, and in a simulated outage", "down: down (simulated outage)"},
		{probes{down, up}, policy.Control{Action: policy.ForceUp, Target: "endpoint/web/e0"}, false, "degraded: degraded, with 1 of 2 down but forced up", "down: down, but forced up"},
		{probes{down}, policy.Control{Action: policy.ForceUp, Target: "region/us"}, false, "down: down, but forced up", ""},
		{probes{down}, policy.Control{Action: policy.Share, Share: 40, Target: "region/us"}, false, "none", "down: down, and limited to 40% of its clients"},
	} {
		s := stateWith(c.probes...)
		c.control.ID = "c1"
		s.Controls.Set("c1", c.control)
		if c.failover {
			addFailover(s, policy.DrillDone, "c1")
		}

		view := snapshot.HealthView{State: s, Served: compile(t, s), Controls: s.ActiveControls("")}
		labels := NewLabeler(s, view.Served)

		var group Group
		var tally assess.Tally
		pool := &s.Pools.Ref("web").Spec
		for i := range pool.Endpoints {
			h := view.Endpoint(pool, &pool.Endpoints[i], make([]policy.CheckHealth, 1))
			labels.Add(&group, &h)
			tally.Add(&h)
		}

		if got := labelText(group.Label(api.EndpointState(tally.Region(false)))); got != c.region {
			t.Errorf("%v under a %s: the region is %q, want %q", c.probes, c.control.Action, got, c.region)
		}

		want := c.own
		if want == "" {
			want = c.region
		}
		if got := labelText(labels.Control(&c.control, s.CoveredEndpoints(c.control.Selection()))); got != want {
			t.Errorf("%v under a %s: the control is %q, want %q", c.probes, c.control.Action, got, want)
		}
	}
}

func labelText(label *api.StateLabel) string {
	if label == nil {
		return "none"
	}
	return string(label.Tone) + ": " + label.Text
}

func endpointProblemsOf(t *testing.T, s *policy.State) []problem {
	t.Helper()
	list := new(Reporter).survey(compile(t, s), time.Now(), assess.Logs{}, nil).endpointProblems()
	if len(list) != 1 {
		t.Fatalf("got the problems %+v, want one", list)
	}
	return list
}

func TestStatusAfterARealFailoverSaysDown(t *testing.T) {
	s := stateWith(policy.Down)
	s.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "region/us"})
	addFailover(s, policy.DrillDone, "c1")

	const want = "us is down, and kept out by failover d281; its clients are sent to pool spare"
	if got := endpointProblemsOf(t, s)[0]; got.Summary != want || got.Tone != toneDown {
		t.Errorf("got %s: %q, want down: %q", got.Tone, got.Summary, want)
	}
}

func TestClientsDoNotReturnByThemselvesDuringARealFailover(t *testing.T) {
	s := stateWith(policy.Down)
	addFailover(s, policy.DrillApproval)

	list := endpointProblemsOf(t, s)
	addFailovers(list, s)
	if got, want := list[0].Next, "Failover d281 (leave-us) is waiting for approval"; !strings.HasPrefix(got, want) {
		t.Errorf("the next step is %q, want it to begin with %q", got, want)
	}
}

func TestCauseNamesDownWhen(t *testing.T) {
	s := stateWith(policy.Down, policy.Down, policy.Up)
	s.Regions.Set("us", policy.Object[policy.Region]{Spec: policy.Region{Name: "us", DownWhen: &policy.DownWhen{Region: 50}}})

	list := endpointProblemsOf(t, s)
	addDomains(list)
	if got := list[0].Cause; !strings.Contains(got, "downWhen") {
		t.Errorf("the cause is %q, want it to name downWhen", got)
	}
}

func TestFailoverReasonIsQuoted(t *testing.T) {
	for stored, want := range map[string]string{
		"failover d94 (leave) us is down (again)": `failover d94 (leave), started with the reason "us is down (again)"; set by `,
		"failover test": "failover test; set by ",
	} {
		got := controlDetail(stateWith(), &policy.Control{Reason: stored}, time.Time{}, time.Time{})
		if !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want it to begin with %q", got, want)
		}
	}
}

func TestStatusSaysThatADrainedServerIsNotMeasured(t *testing.T) {
	for probed, want := range map[policy.Status]string{policy.Up: "us is drained", policy.Unknown: "us is drained, and not measured"} {
		s := stateWith(probed)
		s.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "region/us"})

		work, _ := runningWork(s, compile(t, s), time.Time{}, time.Time{})
		if work[0].Summary != want {
			t.Errorf("the drain of a server that is %s: got %q, want %q", probed, work[0].Summary, want)
		}
	}
}
