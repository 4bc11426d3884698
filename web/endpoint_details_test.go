package web

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestStateSince(t *testing.T) {
	const early, controlled, late = 100, 200, 300
	state := policy.NewState()
	state.Controls.Set("drain", policy.Control{ID: "drain", Action: policy.Drain, CreatedAt: controlled})
	state.Controls.Set("outage", policy.Control{ID: "outage", Action: policy.ForceDown, CreatedAt: controlled})

	for name, c := range map[string]struct {
		measured       policy.Status
		since          int64
		state, control string
		want           int64
	}{
		"down":                       {policy.Down, early, "down", "", early},
		"in a simulated outage":      {policy.Up, early, "down", "outage", controlled},
		"down before that outage":    {policy.Down, early, "down", "outage", early},
		"down only without a leader": {policy.Up, early, "down", "", 0},
		"drained after failing":      {policy.Down, early, "drained", "drain", controlled},
		"failed while drained":       {policy.Down, late, "drained", "drain", late},
		"healed while drained":       {policy.Up, late, "drained", "drain", controlled},
	} {
		h := policy.EndpointHealth{Measured: c.measured, Since: time.Unix(0, c.since), State: c.state, Effective: c.state, Controls: []string{c.control}}
		if got, want := stateSince(state, &h), clockTime(c.want); !got.Equal(want) {
			t.Errorf("%s: since %v, want %v", name, got, want)
		}
	}
}
