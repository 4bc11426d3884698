package safety

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An index finds every service that controls leave empty or below a minimum, however much the state has changed since
// it was built.
func TestIndexFindsEveryAffectedService(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	pool := func() string { return fmt.Sprint("p", r.IntN(8)) }

	s := policy.NewState()
	for _, name := range []string{"us", "eu", "ap"} {
		s.Regions.Set(name, policy.Object[policy.Region]{Spec: policy.Region{Name: name, Provider: pick("x", "y")}})
	}

	putPool := func(name string) {
		p := policy.Pool{Name: name, Region: pick("us", "eu", "ap")}
		for i := range 1 + r.IntN(2) {
			p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: fmt.Sprint("e", i), Region: pick("", "", "us"), AZ: pick("a", "b"), Weight: new(r.IntN(3)),
				Labels: map[string]string{"tier": pick("gold", "tin")}, Address: netip.MustParseAddr(pick("192.0.2.1", "2001:db8::1"))})
		}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: p})
	}

	for i := range 8 {
		putPool(fmt.Sprint("p", i))
	}

	x := newIndex(s)
	var found, spared int
	for step := range 2000 {
		id := fmt.Sprintf("s%d.example.com", r.IntN(20))
		switch r.IntN(5) {
		case 0:
			putPool(pool())
		case 1:
			tree := policy.Steering{Failover: []policy.Branch{{Pool: pool()}, {Pool: pool()}}}
			s.Services.Set(id, policy.Object[policy.Service]{Spec: policy.Service{Name: dnszone.MustName(id), Steer: tree}})
		case 2:
			x = newIndex(s)
		default:
			c := policy.Control{ID: pick("c1", "c2"), Action: policy.Action(pick("drain", "drain", "force-down", "force-up")),
				Target: pick("region/us", "provider/x", "az/eu/a", "label/tier=gold", "pool/"+pool(), "endpoint/"+pool()+"/e0", "service/"+id)}
			s.Controls.Set(c.ID, c)
		}

		floor := &policy.AtLeast{Regions: r.IntN(3), Capacity: 50}
		losers, below := x.possiblyEmpty(s), x.possiblyBelow(s, floor)
		for id, o := range s.Services.Refs {
			left, listed := steer.CountUndrained(s, &o.Spec), slices.Contains(losers, id)
			if reach := steer.UndrainedCoverage(s, &o.Spec); (len(reach.Regions) < floor.Regions || reach.Capacity < 49.9) && !slices.Contains(below, id) {
				t.Fatalf("step %d: %s is left with %+v and is not listed", step, id, reach)
			}
			if !listed {
				spared++
			}

			for k := range policy.AnswerKinds {
				if left.Endpoints[k] == 0 && left.Out[k] > 0 {
					found++
					if !listed {
						t.Fatalf("step %d: %s has no %s endpoint left and is not listed", step, id, k)
					}
				}
			}
		}
	}

	if found < 1000 || spared < 1000 {
		t.Errorf("%d services were empty and %d were skipped; the test needs plenty of both", found, spared)
	}
}
