package web

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

func TestServersSwitchedOffWithTheirNode(t *testing.T) {
	s := policy.NewState()
	s.Pools.Set("us", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "us", Monitor: "web", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}}}})
	s.Monitors.Set("web", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "web", TCP: &monitor.TCPCheck{Port: 80}}})
	s.Verdicts.Set("us/a@web", policy.Verdict{Check: "us/a@web", Status: policy.Down})
	s.Verdicts.Set("us/b@web", policy.Verdict{Check: "us/b@web", Status: policy.Up})

	drain := policy.Control{ID: "c1", Target: "pool/us", Action: policy.Drain, Phase: policy.InForce}
	s.Controls.Set(drain.ID, drain)

	for name, tt := range map[string]struct {
		window     policy.WindowState
		share      float64
		left, want bool
	}{
		"the traffic had left": {policy.WindowDrained, tail.SafeShare, true, true},
		"it had not":           {policy.WindowDrained, tail.SafeShare, false, false},
		"a stricter limit":     {policy.WindowDrained, tail.SafeShare / 2, true, false},
		"another node is lost": {policy.WindowIncomplete, tail.SafeShare, true, false},
	} {
		w := policy.Window{State: tt.window, Nodes: []policy.NodeWindow{{}, {TrafficLeft: tt.left}}}
		if off := offWithNode(s, drain, w, tail.Limit{Share: tt.share}); off["endpoint/us/a"] != tt.want || off["endpoint/us/b"] {
			t.Errorf("%s: got %v, want %v for the server that is down, and never the other", name, off, tt.want)
		}
	}
}
