package safety

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/monitor"
)

// monitoredState returns baseState with a monitor on every pool. The named pools are down, and the others up.
func monitoredState(down ...string) *policy.State {
	s := baseState()
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for _, name := range []string{"us", "eu", "ap"} {
		o, _ := s.Pools.Get(name)
		o.Spec.Monitor = "m"
		s.Pools.Set(name, o)

		for i := range o.Spec.Endpoints {
			v := policy.Verdict{Check: policy.CheckID(&o.Spec, &o.Spec.Endpoints[i], "m"), Status: policy.Up, Ramp: 100}
			if slices.Contains(down, name) {
				v.Status = policy.Down
			}
			s.Verdicts.Set(v.Check, v)
		}
	}

	return s
}

// withSteering replaces the steering of www.example.com in s, and returns s.
func withSteering(s *policy.State, tree policy.Steering, resort *policy.LastResort) *policy.State {
	s.Services.Set("www.example.com", policy.Object[policy.Service]{Spec: policy.Service{Name: dnszone.MustName("www.example.com"), Steer: tree, LastResort: resort}})
	return s
}

func TestOutages(t *testing.T) {
	pool := func(name string) policy.Branch { return policy.Branch{Steering: policy.Steering{Pool: name}} }
	yielding := func(s *policy.State, target string) *policy.State {
		s.Controls.Set("y", policy.Control{ID: "y", Target: target, Action: policy.Drain, GiveWay: true})
		return s
	}
	const none, lift = "service www.example.com has no working ", " works but is drained (to use it: meridian undrain "
	for name, c := range map[string]struct {
		state *policy.State
		own   map[string]bool
		want  string
	}{
		"one region is left":     {state: drain(monitoredState("us"), "region/ap")},
		"unmonitored":            {state: drain(baseState(), "region/us", "region/ap")},
		"all down":               {state: monitoredState("us", "eu", "ap"), want: none + "server"},
		"last region drained":    {state: drain(monitoredState("us", "ap"), "region/eu"), want: none + "server in service; region/eu" + lift + "region/eu)"},
		"drained region is down": {state: drain(monitoredState("us", "eu", "ap"), "region/eu"), want: none + "server"},
		"one family":             {state: monitoredState("eu", "ap"), want: none + "IPv6 server"},
		"all drained":            {state: drain(monitoredState("us"), "service/www.example.com")},
		"island verdict": {state: drain(monitoredState("us"), "region/eu"), own: map[string]bool{"ap/a@m": true},
			want: none + "server in service; region/eu" + lift + "region/eu)"},
		"gives way": {state: yielding(monitoredState("us", "ap"), "region/eu"),
			want: none + "server in service, so the drain of region/eu gives way and it still gets clients"},
		"a second drain holds": {state: yielding(drain(monitoredState("us", "ap"), "pool/eu"), "region/eu"),
			want: none + "server in service; pool/eu" + lift + "pool/eu)"},
		"fence": {state: withSteering(monitoredState("eu"), policy.Steering{Geo: []policy.Branch{pool("eu"), pool("ap")}, Fence: true}, nil),
			want: none + "server for the clients of a fenced branch"},
		"last resort": {state: withSteering(monitoredState("eu"), pool("eu").Steering, &policy.LastResort{Steering: pool("ap").Steering}),
			want: none + "server, apart from its last resort"},
	} {
		var got []string
		for _, o := range Outages(c.state, c.own) {
			got = append(got, o.String())
		}
		if text := strings.Join(got, "\n"); text != c.want {
			t.Errorf("%s: got %q, want %q", name, text, c.want)
		}
	}
}

func TestOutagesAfterPlannedDrain(t *testing.T) {
	s := monitoredState("us", "ap")
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/eu", Action: policy.Drain, Phase: policy.Planned})
	if now, then := Outages(s, nil), OutagesAfter(s, nil, "c1"); len(now) != 0 || len(then) != 1 || !slices.Equal(then[0].Controls, []string{"c1"}) {
		t.Errorf("now %+v, then %+v", now, then)
	}
}

func TestWritersWithoutPrimary(t *testing.T) {
	s := drain(withSteering(monitoredState(), policy.Steering{Pool: "us", Role: monitor.RolePrimary}, nil), "endpoint/us/a")
	s.Primaries.Set("us", policy.Primary{Endpoint: "a"})
	if got := Outages(s, nil); len(got) != 0 {
		t.Errorf("a drained primary still takes writes: %+v", got)
	}

	s.Primaries.Set("us", policy.Primary{Endpoint: "a", Lost: int64(time.Hour)})
	got := Outages(s, nil)
	if len(got) != 1 || got[0].Pool != "us" || got[0].Due(int64(time.Hour+29*time.Second)) || !got[0].Due(int64(time.Hour+30*time.Second)) {
		t.Errorf("got %+v, want pool us after 30 s", got)
	}
}

func TestRuleCountsHealth(t *testing.T) {
	for _, overall := range []bool{false, true} {
		s := withRule(monitoredState("eu"), policy.SafetyRule{Name: "keep", Overall: overall, AtLeast: &policy.AtLeast{Regions: 2, Healthy: true}})
		if err := Check(s, drain(s, "region/us"), Options{}); err == nil || !strings.Contains(err.Error(), "healthy, undrained endpoint in 2 of the regions") {
			t.Errorf("drain of a needed region: %v", err)
		}
		if err := Check(s, drain(s, "region/eu"), Options{}); err != nil {
			t.Errorf("drain of a dead region: %v", err)
		}

		s.Verdicts.Delete("eu/a@m")
		if Check(s, drain(s, "region/us"), Options{}) == nil {
			t.Error("a region without a verdict counts as healthy")
		}
	}

	s := withRule(monitoredState("eu"), policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: 2}})
	if err := Check(s, drain(s, "region/us"), Options{}); err != nil {
		t.Errorf("a rule without healthy: %v", err)
	}
}
