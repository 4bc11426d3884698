package steer

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
)

func TestIPv6FollowsIPv4(t *testing.T) {
	inOrder := failover(pool("p"), pool("q"), pool("r"))
	shared := failover(branch(weighted(weight(3, pool("p")), pool("q"))), pool("r"))
	one := func(endpoint string) []string { return []string{endpoint} }
	for name, c := range map[string]struct {
		tree    policy.Steering
		p, q, r []string
		a, aaaa string
	}{
		"only the standby has IPv6":     {inOrder, one("a up"), one("a up 46"), one("a up"), "p/a", ""},
		"it has it on its own server":   {inOrder, one("a up"), []string{"a up", "b up 6"}, one("a up"), "p/a", ""},
		"the standby takes over":        {inOrder, one("a down"), one("a up 46"), one("a up"), "q/a", "q/a"},
		"a standby without takes over":  {inOrder, one("a down 46"), one("a up"), one("a up 46"), "q/a", ""},
		"the only IPv6 is drained":      {inOrder, one("a up 46 drained"), one("a up"), one("a up"), "q/a", ""},
		"another server of the pool":    {inOrder, []string{"a up", "b up 6"}, one("a up 46"), one("a up"), "p/a", "p/b"},
		"that server is drained":        {inOrder, []string{"a up", "b up 6 drained"}, one("a up 46"), one("a up"), "p/a", ""},
		"that server is a reserve":      {inOrder, []string{"a up", "b up 46 w=0"}, one("a up 46"), one("a up"), "p/a", ""},
		"that server is down":           {inOrder, []string{"a up", "b down 46"}, one("a up 46"), one("a up"), "p/a", "q/a"},
		"no other has IPv6":             {inOrder, []string{"a up", "b down 46"}, one("a up"), one("a up"), "p/a", ""},
		"the others with IPv6 are down": {inOrder, []string{"a up", "b down 6"}, one("a down 46"), one("a up"), "p/a", ""},
		"the only IPv6 address is dead": {inOrder, one("a up 46 dead6"), one("a up"), one("a up"), "p/a", "p/a"},
		"the only IPv6 pool is down":    {inOrder, one("a up"), one("a down 6"), one("a up"), "p/a", "q/a"},
		"the IPv6 address is dead":      {inOrder, one("a up 46 dead6"), one("a up"), one("a up 46"), "p/a", "r/a"},
		"it has never passed":           {inOrder, one("a up 46 unproven"), one("a up 46"), one("a up"), "p/a", ""},
		"a first choice with only IPv6": {inOrder, one("a up 6"), one("a up 46"), one("a up"), "q/a", "p/a"},
		"a pool for each family":        {inOrder, one("a up"), one("a up 6"), one("a up 46"), "p/a", "q/a"},
		"the one for IPv6 is down":      {inOrder, one("a up"), one("a down 6"), one("a up 46"), "p/a", "r/a"},
		"it is behind a standby":        {inOrder, one("a up"), one("a up 46"), one("a up 6"), "p/a", ""},
		"all is down":                   {inOrder, one("a down"), one("a down 46"), one("a down"), "p/a", ""},
		"only IPv6 works":               {inOrder, one("a down"), []string{"a down", "b up 6"}, one("a down"), "p/a", "q/b"},
		"weights":                       {shared, one("a up"), one("a up 46"), one("a up 46"), "p/a 0.75, q/a 0.25", "q/a"},
		"a hostname stands by":          {inOrder, []string{"a up", "b down 6"}, one("a up cname"), one("a up 46"), "p/a", "r/a"},
		"a hostname has the clients":    {inOrder, []string{"a up cname", "b up 6"}, one("a up"), one("a up"), "p/a", "p/a"},
	} {
		tree := newWorld().latest().pool("p", "us", 0, c.p...).pool("q", "eu", 0, c.q...).pool("r", "ap", 0, c.r...).tree(t, c.tree)
		for k, want := range map[policy.AnswerKind]string{policy.IPv4: c.a, policy.IPv6: c.aaaa} {
			r := tree.Evaluate(k, Class{}, new([]Step))
			if got := shares(r); !approxEqual(got, parseShares(t, want)) || (want == "" && (r.Tier != Nothing || !r.IPv4Only)) {
				t.Errorf("%s: %s gets %q at tier %d, want %q", name, k, formatShares(got), r.Tier, want)
			}
		}
	}
}

func TestIPv6FollowsShares(t *testing.T) {
	for name, c := range map[string]struct{ main, standby, aaaa string }{
		"to a standby without IPv6": {"a up 46", "a up", "main/a 0.3"},
		"to a standby with IPv6":    {"a up", "a up 46", "standby/a 0.7"},
	} {
		w := newWorld().latest().pool("main", "us", 0, c.main).pool("standby", "eu", 0, c.standby)
		w.s.Controls.Set("c", policy.Control{ID: "c", Target: "pool/main", Action: policy.Share, Share: 30, Phase: policy.InForce})
		got := shares(w.tree(t, failover(pool("main"), pool("standby"))).Evaluate(policy.IPv6, Class{}, nil))
		if !approxEqual(got, parseShares(t, c.aaaa)) {
			t.Errorf("%s: AAAA gets %q, want %q", name, formatShares(got), c.aaaa)
		}
	}
}

func TestStickyClientsKeepOnePool(t *testing.T) {
	w := newWorld().latest().pool("p", "us", 0, "a up").pool("q", "eu", 0, "a up 46", "b up")
	r := w.treeOf(t, &policy.Service{Steer: weighted(weight(3, pool("p")), pool("q")), Sticky: &policy.Sticky{}}).Evaluate(policy.IPv6, Class{}, nil)
	if got := shares(r); !r.Partial || !approxEqual(got, parseShares(t, "q/a 0.25")) {
		t.Errorf("AAAA gets %q, and Partial is %v; want q/a for the clients of q only", formatShares(got), r.Partial)
	}
}

func TestStickyClientsShareOneGroup(t *testing.T) {
	const n = 16
	var servers []string
	for i := range n {
		servers = append(servers, fmt.Sprintf("%c up", 'a'+i), fmt.Sprintf("%c up 46", 'A'+i))
	}

	w := newWorld().latest().pool("p", "us", 0, "a up").pool("q", "eu", 0, servers...)
	r := w.treeOf(t, &policy.Service{Steer: weighted(pool("p"), pool("q")), Sticky: &policy.Sticky{}}).Evaluate(policy.IPv6, Class{}, nil)

	stored := map[*Share]bool{}
	var walk func([]Share)
	walk = func(list []Share) {
		for i := range list {
			stored[&list[i]] = true
			walk(list[i].Of)
		}
	}
	walk(r.Shares)
	if len(stored) > 4*n {
		t.Errorf("got %d shares for %d servers, want at most %d", len(stored), 2*n, 4*n)
	}

	var drawn Result
	flatten(r.Shares, 1, &drawn.Picks)
	if len(r.Picks) != n || !approxEqual(shares(r), shares(drawn)) {
		t.Errorf("the picks are %s, but the shares give %s", formatShares(shares(r)), formatShares(shares(drawn)))
	}
}

// For any tree, health and controls, the A answers stay the same if the endpoints that have both families lose IPv6.
func TestIPv6MovesNoIPv4Client(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, svc := drawWorld(t)
		svc.Families = ""
		orders, _ := drawOrders(t, w.s, svc)
		with := w.latest().treeOf(t, svc).Evaluate(policy.IPv4, Class{Orders: orders}, nil)

		for name, o := range w.s.Clone().Pools.All {
			o.Spec.Endpoints = slices.Clone(o.Spec.Endpoints)
			for i := range o.Spec.Endpoints {
				if e := &o.Spec.Endpoints[i]; len(e.Addresses) > 1 {
					e.Addresses = e.Addresses[:1]
				}
			}
			w.s.Pools.Set(name, o)
		}

		without := w.treeOf(t, svc).Evaluate(policy.IPv4, Class{Orders: orders}, nil)
		if !approxEqual(shares(with), shares(without)) {
			t.Fatalf("A gets %s, and without IPv6 %s", formatShares(shares(with)), formatShares(shares(without)))
		}
	})
}
