package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

// avoiding returns a world whose monitor sets maxFailureRate, with a pool of one endpoint for each text. The pools are
// named a, b, c and so on, and fail in that order.
func avoiding(endpoints ...string) *world {
	w := newWorld()
	m := monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 1}, MaxFailureRate: new(units.Percent(20))}
	w.s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: m})
	for i, text := range endpoints {
		w.pool(string(rune('a'+i)), []string{"us", "eu", "ap", "nowhere"}[i], 0, "x "+text)
	}
	return w
}

func TestClientsLeaveOnlyForClearlyBetterPools(t *testing.T) {
	a, b := pool("a"), pool("b")
	c, d := pool("c"), pool("d")
	forced := avoiding("up fails=50", "up clean=0")
	forced.s.Controls.Set("c", policy.Control{ID: "c", Target: "pool/a", Action: policy.ForceUp})
	resort := a.Steering
	resort.LastResort = &policy.LastResort{Steering: b.Steering}
	writers := failover(policy.Branch{Steering: policy.Steering{Pool: "a", Role: monitor.RolePrimary}}, b)
	fenced := policy.Steering{Geo: []policy.Branch{a, b}, Fence: true}

	for _, tc := range []struct {
		name   string
		w      *world
		steer  policy.Steering
		orders [][]uint8
		want   string
	}{
		{"a reliable standby", avoiding("up fails=50", "up clean=2"), failover(a, b), nil, "b/x"},
		{"without the key", newWorld().pool("a", "us", 0, "x up fails=50").pool("b", "eu", 0, "x up clean=0"), failover(a, b), nil, "a/x"},
		{"a standby that is not measured", avoiding("up fails=50", "up"), failover(a, b), nil, "a/x"},
		{"a standby at half the rate", avoiding("up fails=30", "up clean=15"), failover(a, b), nil, "a/x"},
		{"all fail alike", avoiding("up fails=50", "up fails=40"), failover(a, b), nil, "a/x"},
		{"a standby that fails far less", avoiding("up fails=80", "up fails=25"), failover(a, b), nil, "b/x"},
		{"rates that have not settled", avoiding("up wavers=80", "up fails=25"), failover(a, b), nil, "a/x"},
		{"a dead standby", avoiding("up fails=50", "down clean=0"), failover(a, b), nil, "a/x"},
		{"a drained standby", avoiding("up fails=50", "up clean=0 drained"), failover(a, b), nil, "a/x"},
		{"a standby without the family", avoiding("up fails=50", "up clean=0 6"), failover(a, b), nil, "a/x"},
		{"a last resort", avoiding("up fails=50", "up clean=0"), resort, nil, "a/x"},
		{"past a standby that is not measured", avoiding("up fails=50", "up", "up clean=0"), failover(a, b, c), nil, "c/x"},
		{"a standby that failed first", avoiding("up fails=50", "up fails=50", "up clean=0"), failover(b, c, a), nil, "c/x"},
		{"weights", avoiding("up fails=50", "up clean=0", "up clean=0"), weighted(a, b, c), nil, "b/x 0.5, c/x 0.5"},
		{"a doubtful pool keeps its own", avoiding("up fails=50", "up", "up clean=0"), weighted(a, b, c), nil, "b/x 1/3, c/x 2/3"},
		{"a reserve branch", avoiding("up fails=50", "up clean=0"), weighted(a, weight(0, b)), nil, "b/x"},
		{"half of four", avoiding("up fails=50", "up fails=50", "up fails=50", "up clean=0"), weighted(a, b, c, d), nil, "c/x 0.25, d/x 0.75"},
		{"the first of three leaves", avoiding("up fails=50", "up fails=60", "up clean=0"), nearest(a, b, c), [][]uint8{{0, 1, 2}}, "c/x"},
		{"the second of three stays", avoiding("up fails=50", "up fails=60", "up clean=0"), nearest(a, b, c), [][]uint8{{1, 0, 2}}, "b/x"},
		{"a ramp", avoiding("up fails=50 regained=30", "up clean=0"), failover(a, b), nil, "a/x 0.3, b/x 0.7"},
		{"force up", forced, failover(a, b), nil, "a/x"},
		{"writers", avoiding("up fails=50 primary holds", "up clean=0"), writers, nil, "a/x"},
		{"a fence", avoiding("up fails=50", "up clean=0"), fenced, [][]uint8{{0}}, "a/x"},
		{"minAvailable of a branch", avoiding("up fails=50", "up clean=0", "up clean=0"), policy.Steering{Weighted: []policy.Branch{a, b, c}, MinAvailable: 3}, nil, "b/x 0.5, c/x 0.5"},

		{"one flaky server", avoiding().pool("a", "us", 0, "x up fails=50", "y up clean=0"), a.Steering, nil, "a/y"},
		{"a reserve server", avoiding().pool("a", "us", 0, "x up fails=50", "y up clean=0 w=0"), a.Steering, nil, "a/y"},
		{"minAvailable of a pool", avoiding().pool("a", "us", 2, "x up fails=50", "y up clean=0"), a.Steering, nil, "a/x 0.5, a/y 0.5"},
		{"half of the servers", avoiding().pool("a", "us", 0, "x up fails=40", "y up fails=60", "z up clean=0"), a.Steering, nil, "a/x 0.5, a/z 0.5"},
		{"the last server", avoiding().pool("a", "us", 0, "x up fails=50", "y down").pool("b", "eu", 0, "x up clean=0"), failover(a, b), nil, "b/x"},
	} {
		tree := tc.w.tree(t, tc.steer)
		for _, trace := range []*[]Step{nil, {}} {
			got := shares(tree.Evaluate(v4, Class{Orders: tc.orders}, true, trace))
			want := parseShares(t, tc.want)
			if formatShares(got) != formatShares(want) {
				t.Errorf("%s: %s, want %s", tc.name, formatShares(got), tc.want)
			}
		}
	}
}

func TestFlakyMembersCauseNoPanic(t *testing.T) {
	for _, flaky := range []bool{true, false} {
		w := newWorld().pool("web", "us", 0, "a up", "b down fails=50", "c down fails=50")
		w.s.Pools.Ref("web").Spec.PanicThreshold = 50
		for _, v := range w.s.Verdicts.Refs {
			if v.Failures != nil {
				v.Failures.Flaky = flaky
			}
		}

		if panics := w.tree(t, pool("web").Steering).Pools[0].Panic != ""; panics == flaky {
			t.Errorf("flaky: %v; panic mode: %v", flaky, panics)
		}
	}
}
