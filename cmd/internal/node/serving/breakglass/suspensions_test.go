package breakglass

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSuspend(t *testing.T) {
	for name, end := range map[string]func(*testController){
		"the node catches up": func(g *testController) { g.leaderLabel = "ns2" },
		"a day passes":        func(g *testController) { g.at = g.at.Add(24 * time.Hour) },
	} {
		dir := t.TempDir()
		g := newTestController(t, dir)
		g.CaughtUp = func() bool { return g.leaderLabel != "" }
		g.State().Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "endpoint/web/a"})
		g.State().Controls.Set("c2", policy.Control{ID: "c2", Action: policy.ForceDown, Target: "endpoint/web/b"})

		for id, leader := range map[string]string{"c1": "ns2", "c2": "", "c3": ""} {
			g.leaderLabel = leader
			if _, err := g.Suspend(t.Context(), id); err == nil {
				t.Errorf("%s was suspended while following the leader %q", id, leader)
			}
		}

		g.leaderLabel = ""
		for range 2 {
			if _, err := g.Suspend(t.Context(), "c1"); err != nil {
				t.Fatal(err)
			}
		}

		if got := newTestController(t, dir).Suspended(); !slices.Equal(got, []string{"c1"}) {
			t.Errorf("after a restart, %q are suspended, want c1", got)
		}
		if g.endSuspensions() || len(g.Warnings()) != 1 {
			t.Errorf("the suspension ended early, or lacks its warning: %q", g.Warnings())
		}

		end(g)
		if !g.endSuspensions() || len(g.Suspended()) > 0 {
			t.Errorf("%s, but %q are still suspended", name, g.Suspended())
		}
	}
}
