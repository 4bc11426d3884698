package answer

import (
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
)

// A pool with an owner may be empty. Its clients go to the service's other pools, and get NODATA if there are none.
func TestEmptyPool(t *testing.T) {
	state := steeredState(t)
	state.Pools.Set("empty", policy.Object[policy.Pool]{Rev: 1, Spec: policy.Pool{Name: "empty", Owner: new("terraform"), PanicThreshold: 50}})
	empty := policy.Branch{Pool: "empty"}
	full := policy.Branch{Pool: "four"}
	everywhere := empty
	everywhere.Match = &policy.Match{Continents: []string{"AF", "AN", "AS", "EU", "NA", "OC", "SA"}}

	for kind, tree := range map[string]func(other policy.Branch) policy.Steering{
		"failover": func(b policy.Branch) policy.Steering { return policy.Steering{Failover: []policy.Branch{empty, b}} },
		"weighted": func(b policy.Branch) policy.Steering { return policy.Steering{Weighted: []policy.Branch{empty, b}} },
		"nearest":  func(b policy.Branch) policy.Steering { return policy.Steering{Nearest: []policy.Branch{empty, b}} },
		"latency":  func(b policy.Branch) policy.Steering { return policy.Steering{Latency: []policy.Branch{empty, b}} },
		"geo": func(b policy.Branch) policy.Steering {
			return policy.Steering{Geo: []policy.Branch{everywhere}, Default: &b.Steering}
		},
		"last resort": func(b policy.Branch) policy.Steering {
			return policy.Steering{Pool: "empty", LastResort: &policy.LastResort{Steering: b.Steering}}
		},
	} {
		s := state.Clone()
		putService(s, "some.example.test", tree(full))
		putService(s, "none.example.test", tree(empty))

		v := viewOf(t, s, noLocal)
		for range 20 {
			if m := ask(t, v, "some.example.test", dns.TypeA); len(m.Answer) == 0 {
				t.Fatalf("%s with another pool:\n%v", kind, m)
			}
		}

		if m := ask(t, v, "none.example.test", dns.TypeA); m.Rcode != dns.RcodeSuccess || len(m.Answer) != 0 || len(m.Ns) != 1 {
			t.Errorf("%s with only empty pools:\n%v", kind, m)
		}
	}
}
