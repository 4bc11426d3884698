package change

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Random changes to pools and services have the same outcome and state hash with the validation cache as without.
func TestIncrementalValidationMatchesFull(t *testing.T) {
	seeds := 24
	if testing.Short() {
		seeds = 4
	}

	short, refused := 0, 0
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 7))
		s := interdependentState(t, seed)
		for step := range 120 {
			s = s.Clone()
			for _, check := range s.Checks() {
				s.Verdicts.Set(check.ID, policy.Verdict{Check: check.ID, Status: policy.Up, Ramp: 100})
			}

			c := Change{Actor: "a", Clock: s.Clock + 1, Body: randomPoolOrServiceChange(r, s)}
			whole, want, err := Apply(s, s.Index+1, c)
			if err != nil {
				t.Fatal(err)
			}

			cache := new(ValidationCache)
			cache.add(s)
			part, got, err := cache.Apply(s, s.Index+1, c)
			if err != nil || !reflect.DeepEqual(got, want) || part.Hash() != whole.Hash() {
				t.Fatalf("seed %d, step %d: %s is refused with %v (%v), and as a whole with %v", seed, step, mustJSON(c.Body), got.Refused, err, want.Refused)
			}

			if want.Refused != nil {
				refused++
			} else if _, ok := (&txn{State: whole, base: s, validated: cache}).validateIncrementally(s); ok {
				short++
			}
			s = whole
		}
	}

	if short < 25*seeds || refused < 25*seeds {
		t.Errorf("only %d changes took the short way, and %d were refused", short, refused)
	}
}

// interdependentState returns a state in which many objects depend on the pools and services. 198.51.100.1 is probed at
// the highest allowed rate.
func interdependentState(t *testing.T, variant uint64) *policy.State {
	cl := startCluster(t).withLevel(feature.Zones)
	var c policy.Config
	if err := json.Unmarshal([]byte(`{
		"monitors": [{"name": "db", "redis": {"role": "observe"}}, {"name": "writer", "redis": {"role": "primary"}}],
		"pools": [{"name": "p0", "monitor": "db", "endpoints": [{"name": "a", "address": "10.0.0.1", "labels": {"k": "v"}}]},
			{"name": "p1", "endpoints": [{"name": "a", "address": "fd00::1"}]}],
		"templates": [{"name": "readers", "steer": {"pool": "p0", "role": "replica"}}],
		"services": [{"name": "static.example.com", "steer": {"pool": "p1"}}, {"name": "s0.example.com", "steer": {"pool": "us"}}],`+[]string{
		`"safetyRules": [{"name": "r", "service": "s0.example.com", "neverTogether": ["label/k=v", "region/eu"]}]}`,
		`"drillPlans": [{"name": "d", "evacuate": ["endpoint/p1/a"]}]}`,
		`"notifications": [{"name": "all", "webhook": {"url": "https://example.com/"}},
			{"name": "n", "webhook": {"url": "https://example.com/"}, "route": {"services": ["s0.example.com"]}}]}`,
	}[variant%3]), &c); err != nil {
		t.Fatal(err)
	}

	fast := units.Duration(200 * time.Millisecond)
	c.Monitors = append(c.Monitors, monitor.Monitor{Name: "fast", TCP: &monitor.TCPCheck{Port: 1}, Interval: fast, Timeout: fast})
	busy := policy.Pool{Name: "busy", Monitor: "fast"}
	for i := range 20 {
		busy.Endpoints = append(busy.Endpoints, policy.Endpoint{
			Name: fmt.Sprint("e", i), Address: netip.AddrFrom4([4]byte{10, 1, 0, byte(i)}),
			Probe: &monitor.ProbeTarget{Address: netip.MustParseAddr("198.51.100.1"), Port: 100 + i},
		})
	}

	c.Pools = append(c.Pools, busy)
	cl.accept(PutConfig{Config: c, Merge: true})
	return cl.s
}

// randomPoolOrServiceChange returns a random change to pools or services, which may be invalid.
func randomPoolOrServiceChange(r *rand.Rand, s *policy.State) Body {
	of := func(list ...string) string { return list[r.IntN(len(list))] }
	poolName := func() string { return of("p0", "p1", "p2", "p3", "us", "eu") }
	owner := func() string { return of("s0.", "s1.", "s2.", "static.", "a.b.c.", "") + "example.com" }
	e := policy.Endpoint{Name: of("a", "b", "c"), Address: netip.MustParseAddr(of("10.0.0.1", "10.0.0.2", "198.51.100.1", "198.51.100.2", "fd00::2"))}
	switch r.IntN(10) {
	case 0, 1:
		e = policy.Endpoint{Name: e.Name, Hostname: name(owner()), Resolve: of("", "flatten")}
	case 2:
		e.Records = map[string][]string{"TXT": {`"x"`}}
	}

	p := policy.Pool{Name: of(poolName(), poolName(), poolName(), of("busy", "bad name")), Endpoints: []policy.Endpoint{e}}
	if o := s.Pools.Ref(p.Name); o != nil {
		p = o.Spec
		switch r.IntN(4) {
		case 0:
			p.Monitor = of("", "web", "db", "writer", "gone")
		case 1:
			p.Region = of("us", "eu", "gone")
		case 2:
			p.Endpoints = append(slices.Clip(p.Endpoints), e)
		default:
			p.Endpoints = []policy.Endpoint{e}
		}
	}

	svc := policy.Service{Name: name(owner()), Answers: r.IntN(3), Steer: policy.Steering{Failover: []policy.Branch{branch(poolName()), branch(poolName())}}}
	svc.Steer.Failover[0].Role = of("", "", "", monitor.RolePrimary)
	switch r.IntN(10) {
	case 0:
		return DeleteObject{Object: "service/" + owner()}
	case 1:
		return DeleteObject{Object: "pool/" + poolName()}
	case 2, 3:
		return PutObject{Config: policy.Config{Services: []policy.Service{svc}}}
	case 4:
		return PutConfig{Config: policy.Config{Pools: []policy.Pool{p}, Services: []policy.Service{svc}}, Merge: true}
	case 5:
		return Rollback{Revision: s.Revision - 1}
	}

	return PutObject{Config: policy.Config{Pools: []policy.Pool{p}}}
}

func TestUnmarshalBodyMatchesJSON(t *testing.T) {
	c := interdependentState(t, 0).Config()
	for i := range 4 {
		long := slices.Repeat([]policy.Branch{branch(fmt.Sprint("p", i%2))}, 20)
		c.Services = append(c.Services, policy.Service{Name: name(fmt.Sprint("long", i)), Steer: policy.Steering{Nearest: long}})
	}

	for _, text := range []string{
		string(mustJSON(PutConfig{Config: *c, Merge: true, Force: true})), `{"config":{}}`, `{"config":{"pools":[null],"services":[]}}`,
		`{"config":{"services":[{}]}}`, `{"config":{"services":[{"steer":{"pool":1}}]}}`, `{`,
	} {
		var got, want PutConfig
		if a, b := unmarshalBody([]byte(text), &got), json.Unmarshal([]byte(text), &want); fmt.Sprint(a) != fmt.Sprint(b) || !reflect.DeepEqual(got, want) {
			t.Errorf("%s gives %s (%v), want %s (%v)", text, mustJSON(got), a, mustJSON(want), b)
		}
	}
}
