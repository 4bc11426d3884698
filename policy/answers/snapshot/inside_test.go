package snapshot_test

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

var insideSources = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fe80::/10")}

// splitState returns a state in which www.example.com gives pool p to the outside and pool q to the inside. The
// services out.example.com and in.example.com each have one of those trees alone.
func splitState(outside, inside *policy.LastResort) *policy.State {
	s := tierState()
	p, q := policy.Steering{Pool: "p"}, policy.Steering{Pool: "q"}
	putService(s, policy.Service{Name: dnszone.MustName("www.example.com"), Steer: p, LastResort: outside, Inside: &policy.Inside{Sources: insideSources, Steer: q, LastResort: inside}})
	putService(s, policy.Service{Name: dnszone.MustName("out.example.com"), Steer: p, LastResort: outside})
	putService(s, policy.Service{Name: dnszone.MustName("in.example.com"), Steer: q, LastResort: inside})
	return s
}

func TestEachSideAnswersAsIfItWereAlone(t *testing.T) {
	resorts := rapid.SampledFrom([]*policy.LastResort{nil, {Mode: policy.ResortLastGood}, {Mode: policy.ResortNoData}})
	rapid.Check(t, func(t *rapid.T) {
		s := splitState(resorts.Draw(t, "outside"), resorts.Draw(t, "inside"))
		var snap *snapshot.Snapshot
		for step := range 6 {
			s = s.Clone()
			s.Index++
			local, check := snapshot.Local{}, rapid.SampledFrom(s.Checks()).Draw(t, "check").ID
			switch rapid.IntRange(0, 3).Draw(t, "event") {
			case 0:
				id := fmt.Sprint("c", step)
				s.Controls.Set(id, policy.Control{
					ID: id, Target: rapid.SampledFrom([]string{"pool/p", "pool/q", "endpoint/p/a"}).Draw(t, "target"),
					Action: rapid.SampledFrom([]policy.Action{policy.Drain, policy.ForceUp, policy.ForceDown, policy.Share}).Draw(t, "action"),
				})
			case 1:
				local.Down = map[string]bool{check: true}
			default:
				setVerdict(s, check, rapid.SampledFrom([]policy.Status{policy.Up, policy.Down}).Draw(t, "verdict"), 100+step)
			}

			snap = compile(t, snap, s, local)
			for source, alone := range map[string]string{"10.1.2.3": "in", "::ffff:10.1.2.3": "in", "fe80::1%eth0": "in", "11.0.0.1": "out", "64:ff9b::a01:203": "out"} {
				q := snapshot.Query{Resolver: netip.MustParseAddr(source), Told: true, Bits: 24, Rand: rapid.Uint64().Draw(t, "rand")}
				q.Client = netip.MustParseAddr(rapid.SampledFrom([]string{"10.1.2.0", "11.0.0.0"}).Draw(t, "subnet"))
				answer := func(label string) any {
					q.Service, _ = snap.ServiceIndex(label + ".example.com")
					d := snap.Decide(q)
					if d.Set < 0 {
						return d
					}
					return []any{snap.Services.At(q.Service).Sets[d.Set], d.TTL, d.Scope}
				}
				if got, want := answer("www"), answer(alone); !reflect.DeepEqual(got, want) {
					t.Fatalf("source %s gets %v, want %v", source, got, want)
				}
			}
		}
	})
}

func TestInsideDecisionsDoNotAllocate(t *testing.T) {
	snap := compile(t, nil, splitState(nil, nil), snapshot.Local{})
	at, _ := snap.ServiceIndex("www.example.com")
	q := snapshot.Query{Service: at, Resolver: netip.MustParseAddr("::ffff:10.0.0.1")}
	if n := testing.AllocsPerRun(100, func() { snap.Decide(q) }); n != 0 {
		t.Errorf("a decision allocates %v times", n)
	}
}

func TestInsideEndpointsDepart(t *testing.T) {
	s := splitState(nil, &policy.LastResort{Mode: policy.ResortNoData})
	before := compile(t, nil, s, snapshot.Local{})
	s = s.Clone()
	setVerdict(s, s.Checks()[2].ID, policy.Down, 200)
	if list := compile(t, before, s, snapshot.Local{}).DeparturesSince(before); !slices.ContainsFunc(list, func(d snapshot.Departure) bool {
		return d.Endpoint == "endpoint/q/c" && d.Services[0].ID == "www.example.com"
	}) {
		t.Errorf("no TTL window would open for the inside endpoint: %v", list)
	}
}

func TestSplitHorizonWarnings(t *testing.T) {
	p, q := policy.Steering{Pool: "p"}, policy.Steering{Pool: "q"}
	byCIDR := policy.Steering{Geo: []policy.Branch{{Steering: q, Match: &policy.Match{CIDRs: insideSources[:1]}}}, Default: &p}
	for name, c := range map[string]struct {
		outside, inside policy.Steering
		want            string
	}{
		"apart":                    {p, q, ""},
		"inside only":              {policy.Steering{}, q, ""},
		"falls back to the public": {p, policy.Steering{Failover: []policy.Branch{{Steering: q}, {Steering: p}}}, ""},
		"geo inside":               {p, byCIDR, ""},
		"falls back to the inside": {policy.Steering{Failover: []policy.Branch{{Steering: p}, {Steering: q}}}, q, "pool q answers the inside"},
		"geo outside":              {byCIDR, policy.Steering{}, "anybody can send a client subnet"},
	} {
		s := tierState()
		pool, _ := s.Pools.Get("q")
		pool.Spec.Endpoints[0].Address = netip.MustParseAddr("10.0.0.80")
		s.Pools.Set("q", pool)
		svc := policy.Service{Name: dnszone.MustName("www.example.com"), Steer: c.outside}
		if kind, _ := c.inside.Kind(); kind != "" {
			svc.Inside = &policy.Inside{Sources: insideSources, Steer: c.inside}
		}

		putService(s, svc)
		snap := compile(t, nil, s, snapshot.Local{})
		for _, list := range [][]string{snap.Warnings(), snap.ServiceWarnings("www.example.com"), snap.PoolWarnings("q")} {
			if (c.want == "" && len(list) > 0) || (c.want != "" && (len(list) != 1 || !strings.Contains(list[0], c.want))) {
				t.Errorf("%s: got %q, want %q", name, list, c.want)
			}
		}
	}
}
