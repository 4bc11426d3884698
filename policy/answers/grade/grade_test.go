package grade

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestGrade(t *testing.T) {
	up := policy.Verdict{Status: policy.Up, Ramp: 100}
	down := policy.Verdict{Status: policy.Down}
	standby := policy.Verdict{Status: policy.Down, Waits: policy.WaitsForRival}
	unreliable := policy.Verdict{Status: policy.Up, Ramp: 100, Failures: &policy.FailureVerdict{State: policy.StateUnreliable, Rate: 50}}

	for name, c := range map[string]struct {
		verdict        policy.Verdict
		control        policy.Action
		address        policy.Status
		frozen, island bool
		want           string
	}{
		"healthy":              {verdict: up, want: Up},
		"pending":              {want: Unknown},
		"dead":                 {verdict: down, want: Down},
		"down on an island":    {verdict: up, island: true, want: Down},
		"standby":              {verdict: standby, want: Up},
		"standby, forced down": {verdict: standby, control: policy.ForceDown, want: Down},
		"dead, drained":        {verdict: down, control: policy.Drain, want: Drained},
		"dead, forced up":      {verdict: down, control: policy.ForceUp, want: Degraded},
		"pending, forced up":   {control: policy.ForceUp, want: Up},
		"ramping":              {verdict: policy.Verdict{Status: policy.Up, Ramp: 25}, want: Degraded},
		"unreliable":           {verdict: unreliable, want: Degraded},
		"dead address":         {verdict: up, address: policy.Down, want: Degraded},
		"share":                {verdict: up, control: policy.Share, want: Up},
		"frozen":               {verdict: up, frozen: true, want: Unknown},
		"frozen, share":        {verdict: up, frozen: true, control: policy.Share, want: Unknown},
		"frozen, unreliable":   {verdict: unreliable, frozen: true, want: Degraded},
		"frozen, forced up":    {verdict: up, frozen: true, control: policy.ForceUp, want: Up},
	} {
		s := policy.NewState()
		s.Feature = feature.Latest
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
		s.Verdicts.Set("web/a@m", c.verdict)
		s.Verdicts.Set("web/b@m", up)
		if c.control != "" {
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/web/a", Action: c.control, Share: 40})
		}

		pool := &policy.Pool{Name: "web", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a"}, {Name: "b"}}}
		p := steer.NewPool(s, pool, make([]steer.Answers, 2), steer.PoolInputs{Down: map[string]bool{"web/a@m": c.island}})
		m := &p.Members[0]
		e := Endpoint{
			State: s, Pool: pool, Spec: &pool.Endpoints[0], Status: m.Status, Drained: m.Drained != "", Forced: m.Forced != "",
			Addresses: []policy.AddressStatus{{Status: c.address}}, Frozen: c.frozen,
		}
		if got := e.Grade(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
