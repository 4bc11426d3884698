package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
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
	writers := failover(policy.Branch{Pool: "a", Role: monitor.RolePrimary}, b)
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
		for _, level := range []int{feature.FailureRates, feature.ServerRates} {
			tc.w.checkShares(t, tc.name, level, tc.steer, Class{Orders: tc.orders}, tc.want)
		}
	}
}

// checkShares compares the answers at a feature level, with and without a trace.
func (w *world) checkShares(t *testing.T, name string, level int, s policy.Steering, class Class, want string) {
	t.Helper()
	w.s.Feature = level
	tree := w.tree(t, s)
	for _, trace := range []*[]Step{nil, {}} {
		if got := formatShares(shares(tree.Evaluate(v4, class, trace))); got != formatShares(parseShares(t, want)) {
			t.Errorf("%s, at level %d: %s, want %s", name, level, got, want)
		}
	}
}

func TestFailureRatesByFeatureLevel(t *testing.T) {
	a, b, c := pool("a"), pool("b"), pool("c")
	held := avoiding("down fails=50 flaky", "up fails=50")
	held.s.Monitors.Ref("m").Spec.Resume = monitor.ResumeManual
	panics := avoiding().pool("a", "us", 0, "x up", "y down fails=50 flaky", "z down fails=50 flaky")
	panics.s.Pools.Ref("a").Spec.PanicThreshold = 50
	grown := avoiding("up fails=50").pool("b", "eu", 0, "x up clean=0", "y up")
	mended := avoiding().pool("a", "us", 0, "x up fails=50 whole", "y up fails=50 recovered").pool("b", "eu", 0, "x up clean=0")
	const bad = " down fails=80 flaky whole"
	oneGood := avoiding().pool("a", "us", 0, "w"+bad, "x"+bad, "y"+bad, "z up clean=0").pool("b", "eu", 0, "x up clean=10")

	for _, tc := range []struct {
		name    string
		w       *world
		steer   policy.Steering
		full    string // a pool that sheds these clients
		was, is string // below and from feature.ServerRates
	}{
		{"all fail alike", avoiding("down fails=50 flaky", "up fails=45"), failover(a, b), "", "b/x", "a/x"},
		{"the standby fails less", avoiding("down fails=60 flaky", "up fails=35"), failover(a, b), "", "b/x", "b/x"},
		{"the standby has stopped failing", avoiding("down fails=50 flaky", "up fails=50 calm"), failover(a, b), "", "b/x", "b/x"},
		{"the standby is not measured", avoiding("down fails=50 flaky", "up"), failover(a, b), "", "b/x", "b/x"},
		{"dead among unreliable ones", avoiding("down fails=50", "up fails=50"), failover(a, b), "", "b/x", "b/x"},
		{"held for an operator", held, failover(a, b), "", "b/x", "b/x"},
		{"all are down by chance", avoiding("down fails=75 flaky", "down fails=45 flaky"), failover(a, b), "", "a/x", "b/x"},
		{"panic mode", panics, a.Steering, "", "a/x", "a/x 1/3, a/y 1/3, a/z 1/3"},
		{"a new server in the standby", grown, failover(a, b), "", "a/x", "b/x 0.5, b/y 0.5"},
		{"a recovered server beside a bad one", mended, failover(a, b), "", "a/x 0.5, a/y 0.5", "a/x 0.5, a/y 0.5"},
		{"a standby that has only just recovered", avoiding("up fails=50", "up fails=50 recovered"), failover(a, b), "", "a/x", "a/x"},
		{"a standby that is worse than the last server", oneGood, failover(a, b), "", "a/z", "a/z"},
		{"an old rate beside a failing pool", avoiding("up fails=50 calm", "up fails=50", "up clean=0"), failover(a, b, c), "", "c/x", "a/x"},
		{"shed past an unreliable pool", avoiding("up clean=0", "up fails=50", "up clean=0"), failover(a, b, c), "a", "b/x", "c/x"},
		{"the only reliable pool is full", avoiding("up fails=50", "up clean=0"), failover(a, b), "b", "a/x 0.5, b/x 0.5", "a/x"},
	} {
		var class Class
		if tc.full != "" {
			class.Shed = map[string]float64{tc.full: 1}
		}
		tc.w.checkShares(t, tc.name, feature.FailureRates, tc.steer, class, tc.was)
		tc.w.checkShares(t, tc.name, feature.ServerRates, tc.steer, class, tc.is)
	}
}
