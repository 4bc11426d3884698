package steer

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func forRole(role string, b policy.Branch) policy.Branch {
	b.Role = role
	return b
}

func TestRoles(t *testing.T) {
	writers := forRole(monitor.RolePrimary, pool("p")).Steering
	readers := forRole(monitor.RoleReplica, pool("p")).Steering
	fresh := failover(forRole(monitor.RoleReplica, pool("p")), forRole(monitor.RolePrimary, pool("p")))
	of := func(endpoints ...string) *world { return newWorld().pool("p", "us", 0, endpoints...) }
	for _, c := range []struct {
		name  string
		w     *world
		steer policy.Steering
		want  string
		tier  Tier
	}{
		{"the primary", of("a up primary holds", "b up replica", "c up replica"), writers, "p/a", Available},
		{"two of them", of("a up primary", "b up primary holds", "c up replica"), writers, "p/b", Available},
		{"it is dead, and nobody else is it", of("a down holds", "b up replica", "c up replica"), writers, "p/a", Available},
		{"it became a replica, and nobody else is it", of("a up replica holds", "b up replica"), writers, "p/a", Available},
		{"it is drained", of("a up primary holds drained", "b up replica"), writers, "p/a", Available},
		{"it is all drained", of("a up primary holds drained", "b up replica drained"), writers, "p/a", Available},
		{"it has no weight", of("a up primary holds w=0", "b up replica"), writers, "p/a", Available},
		{"fewer than minAvailable", newWorld().pool("p", "us", 2, "a up primary holds", "b down"), writers, "p/a", Available},
		{"nobody knows yet", of("a unknown", "b unknown"), writers, "p/a", Unjudged},
		{"there has never been one", of("a up replica", "b up"), writers, "p/b", Available},
		{"there are only replicas", of("a up replica", "b up replica", "c down"), writers, "p/a", BelowMin},

		{"replicas", of("a up primary holds", "b up replica", "c up replica"), readers, "p/b 0.5, p/c 0.5", Available},
		{"replicas that keep up", of("a up primary holds", "b up lagging", "c up replica"), readers, "p/c", Available},
		{"all lag: the primary has enough to do", of("a up primary holds", "b up lagging", "c up lagging"), readers, "p/b 0.5, p/c 0.5", BelowMin},
		{"only a hidden replica", of("a up primary holds", "b up hidden", "c down"), readers, "p/a", BelowMin},
		{"nothing but a hidden replica", of("a down holds", "b up hidden"), readers, "p/b", BelowMin},
		{"no replica", of("a up primary holds", "b down", "c down"), readers, "p/a", BelowMin},
		{"no replica, and two primaries", of("a up primary", "b up primary holds"), readers, "p/b", BelowMin},
		{"no primary", of("a down holds", "b up lagging", "c up replica"), readers, "p/c", Available},
		{"the replicas are drained", of("a up primary holds", "b up replica drained"), readers, "p/a", BelowMin},
		{"all is drained", of("a up primary holds drained", "b up replica drained"), readers, "p/b", Drained},
		{"all is dead", of("a down holds", "b down"), readers, "p/a 0.5, p/b 0.5", LastResort},
		{"a reserve", of("a up primary holds", "b up replica", "c up replica w=0"), readers, "p/b", Available},
		{"fresh reads", of("a up primary holds", "b up lagging", "c up replica"), fresh, "p/c", Available},
		{"fresh reads, and all lag", of("a up primary holds", "b up lagging"), fresh, "p/a", Available},
	} {
		t.Run(c.name, func(t *testing.T) {
			var steps []Step
			r := c.w.tree(t, c.steer).Evaluate(v4, Class{}, &steps)
			if got := shares(r); !approxEqual(got, parseShares(t, c.want)) || r.Tier != c.tier {
				t.Errorf("tier %d: %s, want %d: %s\n%+v", r.Tier, formatShares(got), c.tier, c.want, steps)
			}
		})
	}
}

// Drains, shares and forced statuses do not move writers.
func TestOnlyPromotionMovesWriters(t *testing.T) {
	for _, action := range []policy.Control{
		{Action: policy.Drain, Target: "region/us"}, {Action: policy.Share, Share: 20, Target: "region/us"}, {Action: policy.ForceDown, Target: "endpoint/p/a"}, {Action: policy.ForceUp, Target: "endpoint/p/b"},
	} {
		w := newWorld().pool("p", "us", 0, "a up primary holds", "b up replica in=eu")
		action.ID = "c1"
		w.s.Controls.Set("c1", action)
		r := w.tree(t, forRole(monitor.RolePrimary, pool("p")).Steering).Evaluate(v4, Class{Shed: map[string]float64{"p": 1}}, nil)
		if got := shares(r); !approxEqual(got, parseShares(t, "p/a")) {
			t.Errorf("with %s, the writers' shares are %s, want all on p/a", action.Action, formatShares(got))
		}
	}
}

// For any health, weights, controls and failure domains, writers get the primary, and readers get no down or drained
// member while another is neither.
func TestRolesInAnyWorld(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, svc := drawWorld(t)
		for name, o := range w.s.Pools.All {
			at := rapid.IntRange(0, len(o.Spec.Endpoints)-1).Draw(t, "primary of "+name)
			w.s.Primaries.Set(name, policy.Primary{Endpoint: o.Spec.Endpoints[at].Name})
			svc.Steer = forRole(monitor.RolePrimary, pool(name)).Steering

			tree := w.treeOf(t, svc)
			for k := range policy.AnswerKinds {
				want := map[string]float64{}
				if tree.Pools[0].Members[at].Has[k] {
					want[name+"/"+o.Spec.Endpoints[at].Name] = 1
				}
				if got := shares(tree.Evaluate(k, Class{}, nil)); !approxEqual(got, want) {
					t.Fatalf("%s: writers get %s, and the primary is %s", k, formatShares(got), formatShares(want))
				}
			}

			tree = w.treeOf(t, withFamilies(forRole(monitor.RoleReplica, pool(name)).Steering, false))
			members := tree.Pools[0].Members
			for k := range policy.AnswerKinds {
				well := func(m Member) bool { return m.Has[k] && m.Drained == "" && m.Status != policy.Down }
				for _, p := range tree.Evaluate(k, Class{}, nil).Picks {
					if !well(members[p.Member]) && slices.ContainsFunc(members, well) {
						t.Fatalf("%s: readers get %s, which is down or drained, and others are not", k, members[p.Member].ID)
					}
				}
			}
		}
	})
}

// Without roles in the tree, a monitor that requires the primary keeps writers from replicas while anything better
// exists.
func TestMonitorRequiringPrimary(t *testing.T) {
	for _, c := range []struct {
		endpoints []string
		want      string
		tier      Tier
	}{
		{[]string{"a up primary holds", "b down replica", "c down replica"}, "p/a", Available},
		{[]string{"a up primary holds drained", "b down replica", "c down replica"}, "p/a", Drained},
		{[]string{"a down holds", "b down replica", "c down replica"}, "p/a", LastResort},
		{[]string{"a down holds drained", "b down replica"}, "p/a", DrainedDown},
		{[]string{"a down replica", "b down replica"}, "p/a 0.5, p/b 0.5", DrainedDown},
	} {
		w := newWorld()
		w.s.Monitors.Set("m", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "m", Postgres: &monitor.DatabaseCheck{User: "u", Role: monitor.RolePrimary}}})
		r := w.pool("p", "us", 0, c.endpoints...).tree(t, pool("p").Steering).Evaluate(v4, Class{}, nil)
		if got := shares(r); !approxEqual(got, parseShares(t, c.want)) || r.Tier != c.tier {
			t.Errorf("%s: tier %d: %s, want %d: %s", strings.Join(c.endpoints, ", "), r.Tier, formatShares(got), c.tier, c.want)
		}
	}
}
