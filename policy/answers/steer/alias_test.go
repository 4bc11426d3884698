package steer

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestAliasesBesideAddresses(t *testing.T) {
	standby := &policy.Service{Steer: failover(pool("web"), pool("cdn"))}
	resort := &policy.Service{Steer: pool("web").Steering, LastResort: &policy.LastResort{Steering: pool("cdn").Steering}}
	split := &policy.Service{Steer: weighted(weight(9, pool("web")), pool("cdn"))}
	for name, c := range map[string]struct {
		web     []string
		cdn     string
		svc     *policy.Service
		a, aaaa string
	}{
		"a standby gets no AAAA":          {[]string{"a up"}, "up", standby, "web/a", ""},
		"nor one that is down":            {[]string{"a up"}, "down", standby, "web/a", ""},
		"nor a last resort":               {[]string{"a up"}, "up", resort, "web/a", ""},
		"a failover moves both":           {[]string{"a down"}, "up", standby, "cdn/a", "cdn/a"},
		"so does the last resort":         {[]string{"a down"}, "up", resort, "cdn/a", "cdn/a"},
		"all down":                        {[]string{"a down"}, "down", standby, "web/a", ""},
		"IPv4 is lost":                    {[]string{"a down", "b up 6"}, "unknown", resort, "cdn/a", "cdn/a"},
		"IPv6 is lost":                    {[]string{"a up", "b down 6"}, "up", standby, "cdn/a", "cdn/a"},
		"IPv6 is lost, standby unknown":   {[]string{"a up", "b down 6"}, "unknown", standby, "web/a", "web/b"},
		"IPv6 is lost, only a sorry page": {[]string{"a up", "b down 6"}, "up", resort, "web/a", "web/b"},
		"a split is the same for both":    {[]string{"a up"}, "up", split, "web/a 0.9, cdn/a 0.1", "cdn/a 0.1"},
	} {
		tree := newWorld().pool("web", "us", 0, c.web...).pool("cdn", "eu", 0, "a cname "+c.cdn).treeOf(t, c.svc)
		for k, want := range map[policy.AnswerKind]string{policy.IPv4: c.a, policy.IPv6: c.aaaa} {
			if got := shares(tree.Evaluate(k, Class{}, nil)); !approxEqual(got, parseShares(t, want)) {
				t.Errorf("%s: %s gets %q, want %q", name, k, formatShares(got), want)
			}
		}
		if got := tree.SplitPath() != ""; got != (c.svc == split) {
			t.Errorf("%s: Divides is %q", name, tree.SplitPath())
		}
	}
}

func TestDrainGivesWayBesideAliases(t *testing.T) {
	standby := &policy.Service{Steer: failover(pool("web"), pool("cdn"))}
	resort := &policy.Service{Steer: pool("web").Steering, LastResort: &policy.LastResort{Steering: pool("cdn").Steering}}
	for name, c := range map[string]struct {
		ipv6, cdn, drained string
		svc                *policy.Service
		want, legacy       string // the answer to an A query
	}{
		"a hostname works":        {"up", "up", "endpoint/web/a", standby, "cdn/a", "web/a"},
		"the hostname is down":    {"up", "down", "endpoint/web/a", standby, "web/a", "web/a"},
		"it is a last resort":     {"up", "up", "endpoint/web/a", resort, "web/a", "web/a"},
		"only IPv6 is drained":    {"up", "up", "endpoint/web/b", standby, "cdn/a", "web/a"},
		"it is drained, not IPv4": {"down", "up", "pool/cdn", standby, "web/a", "cdn/a"},
	} {
		for level, want := range map[int]string{feature.AliasDrains: c.want, feature.AliasDrains - 1: c.legacy} {
			w := newWorld().pool("web", "us", 0, "a up", "b "+c.ipv6+" 6").pool("cdn", "eu", 0, "a cname "+c.cdn)
			w.s.Feature = level
			w.s.Controls.Set("c1", policy.Control{ID: "c1", Target: c.drained, Action: policy.Drain, GiveWay: true})

			if got := shares(w.treeOf(t, c.svc).Evaluate(policy.IPv4, Class{}, nil)); !approxEqual(got, parseShares(t, want)) {
				t.Errorf("%s, at level %d: got %q, want %q", name, level, formatShares(got), want)
			}
		}
	}
}

// For any tree and health, aliases have the same share of both families, and some family has an answer if independent
// families would.
func TestOneFormForAllFamilies(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, svc := drawWorld(t)
		if rapid.Bool().Draw(t, "latest") {
			w.latest()
		}

		tree := w.treeOf(t, svc)
		orders, _ := drawOrders(t, w.s, svc)
		var aliased [2]float64
		picks := 0
		for k := range policy.IPv6 + 1 {
			for _, p := range tree.Evaluate(k, Class{Orders: orders}, nil).Picks {
				picks++
				if p.Pool.Members[p.Member].Alias {
					aliased[k] += p.Probability
				}
			}
		}

		if math.Abs(aliased[0]-aliased[1]) > 1e-9 {
			t.Fatalf("aliases have %v of A and %v of AAAA", aliased[0], aliased[1])
		}

		if tree.addresses[policy.IPv6] && tree.Evaluate(policy.IPv6, Class{Orders: orders}, nil).Tier == Withheld {
			return // IPv6 has failed under lastResort: nodata, which a drained alias does not override
		}

		tree.PerFamily = true
		if picks == 0 && len(tree.Evaluate(policy.IPv4, Class{Orders: orders}, nil).Picks) > 0 {
			t.Fatal("no family has an answer")
		}
	})
}
