package island

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodetest"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// servedBy returns the endpoints of the pool web that a node with the view v serves, such as "ab".
func servedBy(t *testing.T, s *policy.State, v *localView) string {
	t.Helper()
	snap, err := snapshot.Compile(nil, s, v.local)
	if err != nil {
		t.Fatal(err)
	}
	served := map[string]bool{}
	snap.Services.At(0).EachServedEndpoint(func(e string, _ uint32) { served[strings.TrimPrefix(e, "endpoint/web/")] = true })
	return strings.ReplaceAll(sortedKeys(served), " ", "")
}

func TestLeaderlessNodePrefersItsOwnProbes(t *testing.T) {
	state := func(a, b, c policy.Status) *policy.State {
		return nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": a, "web/b@tcp": b, "web/c@tcp": c})
	}
	s := state(policy.Up, policy.Up, policy.Up)
	for name, c := range map[string]struct {
		state  *policy.State
		voices []health.VantageReport
		want   string
	}{
		"what was down passes":   {state(policy.Up, policy.Down, policy.Up), []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Down)}, "b"},
		"but is only a fallback": {state(policy.Up, policy.Down, policy.Up), []health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Up, policy.Down)}, "a"},
		"a tie":                  {s, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Down), nodetest.Opinions(s, "m2", policy.Up, policy.Up, policy.Up)}, "b"},
		"outvoted":               {s, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Down), nodetest.Opinions(s, "m2", policy.Up, policy.Down, policy.Down), nodetest.Opinions(s, "m3", policy.Up, policy.Down, policy.Down)}, "b"},
		"only others reach one":  {s, []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Down, policy.Down), nodetest.Opinions(s, "m2", policy.Down, policy.Down, policy.Up)}, "c"},
	} {
		v := newLocalView(grace)
		v.step(c.state, vantage.NewCheckList(c.state), "m1", c.voices, grace, false, time.Now())
		if got := servedBy(t, c.state, v); got != c.want {
			t.Errorf("%s: it serves %q, want %q", name, got, c.want)
		}
	}
}

// A node was cut off with a, which then died. The leader knows, and the node's removals of b and c must not leave only
// a.
func TestReturningNodeAvoidsItsDeadRegion(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.State(3), map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up})
	v, now := newLocalView(grace), time.Now()
	v.step(s, vantage.NewCheckList(s), "m1", []health.VantageReport{nodetest.Opinions(s, "m1", policy.Up, policy.Down, policy.Down)}, grace, false, now)
	s = nodetest.WithVerdicts(nodetest.AtIndex(s, 11), map[string]policy.Status{"web/a@tcp": policy.Down})
	other := nodetest.Opinions(s, "m2", policy.Down, policy.Up, policy.Up)
	v.step(s, vantage.NewCheckList(s), "m1", []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Down, policy.Down), other}, 0, false, now)

	if got := servedBy(t, s, v); got != "bc" {
		t.Errorf("before its own probes pass, it serves %q", got)
	}

	v.step(s, vantage.NewCheckList(s), "m1", []health.VantageReport{nodetest.Opinions(s, "m1", policy.Down, policy.Up, policy.Down), other}, 0, false, now)
	if got := sortedKeys(v.local.Down); got != "web/c@tcp" {
		t.Errorf("after b has passed, it removes %q", got)
	}
}
