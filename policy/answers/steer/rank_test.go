package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// waiting marks the verdict on an endpoint as down only for its flap penalty.
func (w *world) waiting(endpoint string) *world {
	v, _ := w.s.Verdicts.Get(endpoint + "@m")
	v.Waits = policy.WaitsForPenalty
	w.s.Verdicts.Set(v.Check, v)
	return w
}

func TestPenaltyComesBeforeFailure(t *testing.T) {
	two := func(us, eu string) *world {
		return newWorld().pool("us", "us", 0, us).pool("eu", "eu", 0, eu).pool("sorry", "ap", 0, "a down").waiting("eu/a")
	}
	tree := failover(pool("us"), pool("eu"))

	panics := func(endpoints ...string) *world {
		w := newWorld().pool("us", "us", 0, endpoints...).waiting("us/b")
		o, _ := w.s.Pools.Get("us")
		o.Spec.PanicThreshold = 50
		w.s.Pools.Set("us", o)
		return w
	}

	for name, c := range map[string]struct {
		w    *world
		svc  policy.Service
		want string
	}{
		"before a dead region":    {two("a down", "a down"), policy.Service{Steer: tree}, "eu/a"},
		"after what is available": {two("a up", "a down"), policy.Service{Steer: failover(pool("eu"), pool("us"))}, "us/a"},
		"before nodata":           {two("a down", "a down"), policy.Service{Steer: tree, LastResort: &policy.LastResort{Mode: policy.ResortNoData}}, "eu/a"},
		"within a last resort":    {two("a down", "a down"), policy.Service{Steer: pool("us").Steering, LastResort: &policy.LastResort{Steering: failover(pool("sorry"), pool("eu"))}}, "eu/a"},
		"not while it is drained": {two("a down", "a down drained"), policy.Service{Steer: tree}, "us/a"},
		"among the drained":       {two("a down drained", "a down drained"), policy.Service{Steer: tree}, "eu/a"},
		"for readers": {
			newWorld().pool("db", "us", 0, "a down", "b down replica").waiting("db/b"),
			policy.Service{Steer: policy.Steering{Pool: "db", Role: monitor.RoleReplica}}, "db/b",
		},
		"it ends a panic": {panics("a up", "b down", "c down"), policy.Service{Steer: pool("us").Steering}, "us/a 1/2, us/b 1/2"},
	} {
		if got := shares(c.w.treeOf(t, &c.svc).Evaluate(policy.IPv4, Class{}, nil)); !approxEqual(got, parseShares(t, c.want)) {
			t.Errorf("%s: %q, want %q", name, formatShares(got), c.want)
		}
	}
}

func TestLastResortWithOneFamilyBeatsDeadRegionWithBoth(t *testing.T) {
	w := newWorld().pool("us", "us", 0, "a down 46").pool("sorry", "eu", 0, "a up")
	tree := w.treeOf(t, &policy.Service{Steer: pool("us").Steering, LastResort: &policy.LastResort{Steering: pool("sorry").Steering}})
	if got := shares(tree.Evaluate(policy.IPv4, Class{}, nil)); !approxEqual(got, parseShares(t, "sorry/a")) {
		t.Errorf("A gets %q", formatShares(got))
	}
}

func TestDrainedMemberIsNotSaidToBeServed(t *testing.T) {
	w := newWorld().pool("p", "us", 0, "a down", "b down drained")
	w.passing = map[string]Fallback{"p/a@m": Passing, "p/b@m": Passing}

	members := w.tree(t, pool("p").Steering).Pools[0].Members
	for i, want := range []string{"it passes its probes, and is served if nothing is available", "it passes its probes again"} {
		if got := members[i].Why; got != want {
			t.Errorf("%s: Why = %q, want %q", members[i].ID, got, want)
		}
	}
}
