package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSpread(t *testing.T) {
	of := func(p, q, r string) *world {
		return newWorld().pool("p", "us", 0, "a "+p).pool("q", "eu", 0, "a "+q).pool("r", "ap", 0, "a "+r)
	}
	steer := func(s policy.Steering) *policy.Service { return &policy.Service{Steer: s} }
	resort := func(r policy.LastResort) *policy.Service {
		return &policy.Service{Steer: weighted(pool("p"), pool("q")), LastResort: &r}
	}

	all := steer(weighted(pool("p"), pool("q"), weight(2, pool("r"))))
	standby := steer(failover(branch(weighted(pool("p"), pool("q"))), pool("r")))
	sorry := resort(policy.LastResort{Steering: pool("r").Steering})

	island := of("up spread", "down spread", "down")
	island.passing = map[string]Fallback{"q/a@m": NoFallback}

	const usual, two = "p/a 0.25, q/a 0.25, r/a 0.5", "p/a 0.5, q/a 0.5"
	for name, c := range map[string]struct {
		w       *world
		service *policy.Service
		want    string
	}{
		"one has recovered":           {of("up spread", "down spread", "down spread"), all, usual},
		"both families":               {of("up spread 46", "down spread 46", "down spread 46"), all, usual},
		"in one pool":                 {newWorld().pool("p", "us", 0, "a up spread", "b down spread", "c down"), steer(pool("p").Steering), "p/a 0.5, p/b 0.5"},
		"the leader has not decided":  {of("up relapsed", "down relapsed", "down relapsed"), all, "p/a"},
		"one has stayed dead":         {of("up spread", "down spread", "down"), all, two},
		"all are down, and one dead":  {of("down spread", "down spread", "down relapsed"), all, two},
		"one is stable":               {of("down spread", "down spread", "up"), all, "r/a"},
		"one is drained":              {of("up spread", "down spread", "up spread drained"), all, two},
		"a failover":                  {of("down spread", "up spread", "down spread"), steer(failover(pool("p"), pool("q"), pool("r"))), "q/a"},
		"a reserve":                   {of("down spread", "down spread", "up spread"), steer(weighted(pool("p"), pool("q"), weight(0, pool("r")))), "r/a"},
		"a stable standby":            {of("up spread", "down spread", "up"), standby, "p/a"},
		"a dead standby":              {of("up spread", "down spread", "down"), standby, two},
		"only the standby works":      {of("down spread", "down spread", "up relapsed"), standby, "r/a"},
		"a last resort is not needed": {of("up spread", "down spread", "up"), sorry, two},
		"a last resort is needed":     {of("down spread", "down spread", "up"), sorry, "r/a"},
		"no data":                     {of("down spread", "down spread", "up"), resort(policy.LastResort{Mode: policy.ResortNoData}), ""},
		"island mode":                 {island, all, "p/a"},
	} {
		r := c.w.treeOf(t, c.service).Evaluate(v4, Class{}, nil)
		if got := shares(r); !approxEqual(got, parseShares(t, c.want)) {
			t.Errorf("%s: got %s, want %s", name, formatShares(got), c.want)
		}
	}
}
