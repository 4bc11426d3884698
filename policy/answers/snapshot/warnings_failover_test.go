package snapshot_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestUnmonitoredFailoverWarnings(t *testing.T) {
	branches := func(trees ...policy.Steering) (list []policy.Branch) {
		for _, tree := range trees {
			list = append(list, policy.Branch{Steering: tree})
		}
		return list
	}

	bare, watched := policy.Steering{Pool: "p"}, policy.Steering{Pool: "q"}
	bareFirst := policy.Steering{Failover: branches(bare, watched)}
	for name, c := range map[string]struct {
		tree     policy.Steering
		monitorA string
		want     string
	}{
		"first":            {bareFirst, "", "pool p"},
		"one endpoint":     {bareFirst, "m", "endpoint p/b"},
		"second":           {policy.Steering{Failover: branches(watched, bare)}, "", ""},
		"no failover":      {policy.Steering{Weighted: branches(bare, watched)}, "", "pool p"},
		"no monitors":      {bare, "", ""},
		"in a template":    {policy.Steering{Weighted: branches(policy.Steering{Template: "t"}, watched)}, "", "pool p"},
		"among the firsts": {policy.Steering{Failover: branches(policy.Steering{Weighted: branches(watched, bare)}, watched)}, "", "pool p"},
	} {
		s := tierState()
		p, _ := s.Pools.Get("p")
		p.Spec.Monitor, p.Spec.Endpoints[0].Monitor = "", c.monitorA
		s.Pools.Set("p", p)
		s.Templates.Set("t", policy.Object[policy.Template]{Rev: 1, Spec: policy.Template{Name: "t", Steer: bareFirst}})
		putService(s, policy.Service{Name: dnszone.MustName("www.example.com"), Steer: c.tree})

		snap := compile(t, nil, s, snapshot.Local{})
		for _, list := range [][]string{snap.Warnings(), snap.ServiceWarnings("www.example.com"), snap.PoolWarnings("p")} {
			list = slices.DeleteFunc(list, func(w string) bool { return !strings.Contains(w, "has no monitor") })
			if (c.want == "" && len(list) > 0) || (c.want != "" && (len(list) != 1 || !strings.Contains(list[0], c.want+" is the first choice"))) {
				t.Errorf("%s: got %q, want %q", name, list, c.want)
			}
		}
	}
}
