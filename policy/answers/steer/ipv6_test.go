package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestIPv6StaysWithWorkingIPv4(t *testing.T) {
	resort := &policy.LastResort{Steering: pool("other").Steering}
	sorry := &policy.Service{Steer: pool("web").Steering, LastResort: resort}
	near := &policy.Service{Steer: nearest(pool("web"), pool("other"))}
	for name, c := range map[string]struct {
		web     []string
		svc     *policy.Service
		a, aaaa string
		tier    Tier // of AAAA
	}{
		"no IPv6 at the site":     {[]string{"a up"}, sorry, "web/a", "", Nothing},
		"its IPv6 is down":        {[]string{"a up", "b down 6"}, sorry, "web/a", "", Withheld},
		"its IPv6 is drained":     {[]string{"a up", "b up 6 drained"}, sorry, "web/a", "", Withheld},
		"the site is down":        {[]string{"a down"}, sorry, "other/a", "other/a", LastResort},
		"A keeps its last resort": {[]string{"a up 6"}, sorry, "other/a", "web/a", Available},
		"a hostname in reserve":   {[]string{"a up", "lb up cname w=0"}, near, "web/a", "", Nothing},
		"that hostname is down":   {[]string{"a up", "lb down cname w=0"}, near, "other/a", "other/a", Available},
	} {
		tree := newWorld().pool("web", "eu", 0, c.web...).pool("other", "us", 0, "a up 46").treeOf(t, c.svc)
		for k, want := range map[policy.AnswerKind]string{policy.IPv4: c.a, policy.IPv6: c.aaaa} {
			r := tree.Evaluate(k, Class{}, nil)
			if got := shares(r); !approxEqual(got, parseShares(t, want)) || (k == policy.IPv6 && r.Tier != c.tier) {
				t.Errorf("%s: %s gets %q at tier %d, want %q", name, k, formatShares(got), r.Tier, want)
			}
		}
	}
}

func TestIPv6Standby(t *testing.T) {
	w := newWorld().pool("four", "us", 0, "a up").pool("both", "us", 0, "a up 46").pool("cdn", "us", 0, "a up cname").pool("mixed", "us", 0, "a up", "b up 46 w=0")
	for want, trees := range map[string][]policy.Steering{
		"failover[1].pool both": {failover(pool("four"), pool("both"))},
		"weighted[1].pool both": {weighted(pool("four"), weight(0, pool("both")))},
		"endpoint/mixed/b":      {pool("mixed").Steering},
		"":                      {failover(pool("both"), pool("four")), failover(pool("four"), pool("cdn")), weighted(pool("four"), pool("both"))},
	} {
		for _, tree := range trees {
			if _, got := w.tree(t, tree).IPv6Standby(); got != want {
				t.Errorf("got the standby %q, want %q", got, want)
			}
		}
	}
}

func TestProvisionalMembers(t *testing.T) {
	for name, c := range map[string]struct {
		min    int
		others []string
		want   string
	}{
		"the only address":      {0, nil, "web/new"},
		"another is up":         {0, []string{"b up"}, "web/b"},
		"the other is down":     {0, []string{"b down"}, "web/new"},
		"the other is drained":  {0, []string{"b up drained"}, "web/new"},
		"the other is IPv6":     {0, []string{"b up 6"}, "web/new"},
		"the other is a spare":  {0, []string{"b up w=0"}, "web/new"},
		"the pool needs it too": {2, []string{"b up"}, "web/new 0.5, web/b 0.5"},
	} {
		w := newWorld().pool("web", "us", c.min, append([]string{"new unknown"}, c.others...)...).pool("standby", "us", 0, "a up")
		w.s.Verdicts.Set("web/new@m", policy.Verdict{Check: "web/new@m", Ramp: 100, NewHost: "192.0.2.1", Provisional: true})
		got := shares(w.tree(t, failover(pool("web"), pool("standby"))).Evaluate(policy.IPv4, Class{}, nil))
		if !approxEqual(got, parseShares(t, c.want)) {
			t.Errorf("%s: got %q, want %q", name, formatShares(got), c.want)
		}
	}
}
