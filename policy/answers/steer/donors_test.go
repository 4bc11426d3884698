package steer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestDonors(t *testing.T) {
	one := pool("p").Steering
	both := failover(pool("p"), pool("q"))
	of := func(endpoints ...string) *world { return newWorld().pool("p", "us", 0, endpoints...) }
	for name, c := range map[string]struct {
		w     *world
		steer policy.Steering
		want  string
	}{
		"others are synced":       {of("a up donor=7", "b up synced=7", "c up synced=7"), one, "p/b 0.5, p/c 0.5"},
		"a reserve is synced":     {of("a up donor=7", "b up synced=7 w=0"), one, "p/b"},
		"it counts as available":  {newWorld().pool("p", "us", 2, "a up donor=7", "b up synced=7").pool("q", "eu", 0, "a up"), both, "p/b"},
		"the other is down":       {of("a up donor=7", "b down"), one, "p/a"},
		"the other is drained":    {of("a up donor=7", "b up synced=7 drained"), one, "p/a"},
		"the standby is synced":   {of("a up donor=7").pool("q", "eu", 0, "a up synced=7"), both, "q/a"},
		"the standby is no peer":  {of("a up donor=7").pool("q", "eu", 0, "a up synced=8"), both, "p/a"},
		"the standby is not one":  {of("a up donor=7").pool("q", "eu", 0, "a up primary"), both, "p/a"},
		"each of them runs alone": {of("a up donor=0").pool("q", "eu", 0, "a up synced=0"), both, "p/a"},
	} {
		var steps []Step
		r := c.w.tree(t, c.steer).Evaluate(v4, Class{}, &steps)
		if got := shares(r); !approxEqual(got, parseShares(t, c.want)) || r.Tier != Available {
			t.Errorf("%s: tier %d: %s, want %s", name, r.Tier, formatShares(got), c.want)
		}
		if strings.Contains(fmt.Sprint(steps), "is a Galera donor") == (c.want == "p/a") {
			t.Errorf("%s: got the trace %v, want it to name the donor if that is skipped", name, steps)
		}
	}
}
