package steer

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestDefaultResortBesideThatOfABranch(t *testing.T) {
	sorry := &policy.LastResort{Steering: pool("sorry").Steering}
	all := &policy.LastResort{Mode: policy.ResortAll}
	for name, c := range map[string]struct {
		first, second *policy.LastResort
		responds      string // the pool that fails only its check
		want          string
	}{
		"all are dead":                         {nil, nil, "", "p/a"},
		"the standby responds":                 {nil, nil, "q", "q/a"},
		"the first choice keeps its page":      {sorry, nil, "q", "sorry/a"},
		"the standby's page attracts nobody":   {nil, sorry, "", "p/a"},
		"the first choice keeps a dead server": {all, nil, "q", "p/a"},
		"a dead standby attracts nobody":       {nil, all, "p", "p/a"},
	} {
		w := newWorld().latest().pool("p", "us", 0, "a down").pool("q", "eu", 0, "a down").pool("sorry", "ap", 0, "a up")
		for id, v := range w.s.Clone().Verdicts.All {
			if c.responds != "" && id[:2] == c.responds+"/" {
				v.Reach = policy.Erring
				w.s.Verdicts.Set(id, v)
			}
		}

		p, q := pool("p"), pool("q")
		p.LastResort, q.LastResort = c.first, c.second
		if got := shares(w.tree(t, failover(p, q)).Evaluate(policy.IPv4, Class{}, nil)); !approxEqual(got, parseShares(t, c.want)) {
			t.Errorf("%s: got %s, want %s", name, formatShares(got), c.want)
		}
	}
}
