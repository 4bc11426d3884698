package events

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestEventTexts(t *testing.T) {
	base := nodetest.State(2)
	base.Clock = 1000
	ballots := []policy.Ballot{{Vantage: "ns1", Status: policy.Down, Error: "connection refused"}, {Vantage: "ns2", Absent: "silent"}, {Vantage: "ns3", Status: policy.Down}}
	zone := dnszone.MustName("example.com")
	for name, c := range map[string]struct {
		old, next func(*policy.State)
		want      []string
	}{
		"nothing": {nil, func(s *policy.State) {
			s.Index++
			s.Clock++
		}, nil},
		"a verdict": {
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up}) },
			func(s *policy.State) {
				s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Down, Ballots: ballots})
			},
			[]string{"verdict endpoint/web/a: server a (203.0.113.1) is down (connection refused, seen from 2 of 3 locations)"},
		},
		"up again says no error": {
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Down}) },
			func(s *policy.State) {
				s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up, Ballots: []policy.Ballot{{Status: policy.Up, Error: "before"}}})
			},
			[]string{"verdict endpoint/web/a: server a (203.0.113.1) is up (seen from 1 of 1 locations)"},
		},
		"a verdict by a signal": {nil, func(s *policy.State) {
			s.Verdicts.Set("web/a@billing", policy.Verdict{Status: policy.Down, Ballots: []policy.Ballot{{Vantage: "signal/ok", Status: policy.Down, Error: "spent"}}})
		}, []string{"verdict endpoint/web/a: server a (203.0.113.1) is down (signal/ok: spent)"}},
		"shedding": {
			func(s *policy.State) {
				for _, target := range []string{"pool/a", "pool/b", "pool/c"} {
					s.Sheds.Set(target, policy.Shedding{Target: target, Share: 0.22})
				}
			},
			func(s *policy.State) {
				s.Sheds.Set("pool/a", policy.Shedding{Target: "pool/a", Share: 0.24}) // a small step is no event
				s.Sheds.Set("pool/b", policy.Shedding{Target: "pool/b", Share: 0.21, Stale: true})
				s.Sheds.Delete("pool/c")
				s.Sheds.Set("region/us", policy.Shedding{Target: "region/us", Share: 0.15, Demand: 1200, Low: 800, High: 1000})
			},
			[]string{
				"shedding pool/b: pool/b has no current load report, so the 21% of its clients that it sheds return gradually",
				"shedding region/us: region/us sheds up to 15% of its clients: its load without shedding is about 1200, and its watermarks are 800 and 1000",
				"shedding pool/c: pool/c no longer sheds clients",
			},
		},
		"a signal": {nil, func(s *policy.State) {
			s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, Actor: "anna"})
		}, []string{"signal signal/ok: signal ok is up, first set by anna"}},
		"a signal that changes": {
			func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up}) },
			func(s *policy.State) {
				s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Down, Actor: "anna", Reason: "spent"})
			},
			[]string{"signal signal/ok: signal ok is down (was up), set by anna: spent"},
		},
		"a signal that says the same": {
			func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: 1}) },
			func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: 2}) }, nil,
		},
		"a signal that grows stale": {
			func(s *policy.State) {
				s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, MaxAge: units.Duration(time.Minute)})
			},
			func(s *policy.State) {
				s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, MaxAge: units.Duration(time.Minute), Stale: true})
			},
			[]string{"signal signal/ok: signal ok is stale: it was last set at 1970-01-01T00:00:00Z and is valid for 1m0s"},
		},
		"a signal that is given again": {
			func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, Stale: true}) },
			func(s *policy.State) {
				s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, Actor: "anna"})
			},
			[]string{"signal signal/ok: signal ok was refreshed by anna and is up"},
		},
		"a signal that is deleted": {
			func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, Stale: true}) },
			func(s *policy.State) { s.Signals.Delete("ok") },
			[]string{"signal signal/ok: signal ok was deleted"},
		},
		"a resume": {
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Down}) },
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Down, Resumed: true}) },
			[]string{"verdict endpoint/web/a: server a (203.0.113.1) was resumed: it comes up when its probes pass"},
		},
		"a step of a ramp": {
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up, Ramp: 10}) },
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up, Ramp: 20}) }, nil,
		},
		"the end of a ramp": {
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up, Ramp: 90}) },
			func(s *policy.State) { s.Verdicts.Set("web/a@tcp", policy.Verdict{Status: policy.Up, Ramp: 100}) },
			[]string{"verdict endpoint/web/a: server a (203.0.113.1) is back at full weight"},
		},
		"a drain": {nil, func(s *policy.State) {
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Actor: "anna", Reason: "repair"})
		}, []string{"control control/c1: anna drained region/us: repair"}},
		"a drain that is planned": {nil, func(s *policy.State) {
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Actor: "anna", Reason: "repair", StartsAt: 3600e9, Phase: policy.Planned})
		}, []string{"control control/c1: anna scheduled a drain of region/us for 1970-01-01T01:00:00Z: repair"}},
		"a planned drain that begins": {
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Phase: policy.Imminent})
			},
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Actor: "anna", Reason: "repair"})
			},
			[]string{"control control/c1: anna drained region/us: repair"},
		},
		"a planned drain that would hurt": {
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Phase: policy.Imminent})
			},
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, Phase: policy.Refused, Problem: "nothing would be left"})
			},
			[]string{"control control/c1: planned drain of region/us was refused: nothing would be left"},
		},
		"its end": {
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain})
			},
			func(s *policy.State) { s.Controls.Delete("c1") },
			[]string{"control control/c1: drain of region/us lifted"},
		},
		"its expiry": {
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, ExpiresAt: 2000})
			},
			func(s *policy.State) {
				s.Controls.Delete("c1")
				s.Clock = 2000
			},
			[]string{"control control/c1: drain of region/us expired"},
		},
		"lifted before its time": {
			func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain, ExpiresAt: 2000})
			},
			func(s *policy.State) {
				s.Controls.Delete("c1")
				s.Clock = 1999
			},
			[]string{"control control/c1: drain of region/us lifted"},
		},
		"the configuration": {nil, func(s *policy.State) { s.ConfigRevision = 9 }, []string{"config : configuration changed (revision 9)"}},
		"a zone comes": {nil, func(s *policy.State) { s.Zones.Set(zone.Key(), zoneAt(zone, 3)) },
			[]string{"zone zone/example.com: zone example.com is at revision 3 with 0 records"}},
		"a zone changes": {
			func(s *policy.State) { s.Zones.Set(zone.Key(), zoneAt(zone, 3)) },
			func(s *policy.State) { s.Zones.Set(zone.Key(), zoneAt(zone, 4)) },
			[]string{"zone zone/example.com: zone example.com is at revision 4 with 0 records"}},
		"a zone goes": {
			func(s *policy.State) { s.Zones.Set(zone.Key(), zoneAt(zone, 3)) },
			func(s *policy.State) { s.Zones.Delete(zone.Key()) },
			[]string{"zone zone/example.com: zone example.com was deleted"}},
		"members": {
			func(s *policy.State) { s.Members.Set("m8", policy.Member{ID: "m8", Node: "ns8"}) },
			func(s *policy.State) {
				s.Members.Set("m8", policy.Member{ID: "m8", Node: "ns8", Voter: true})
				s.Members.Set("m9", policy.Member{ID: "m9", Node: "ns9"})
				s.Members.Delete("m1")
			},
			[]string{"member member/ns8: node ns8 is now a voter", "member member/ns9: node ns9 has joined", "member member/ns1: node ns1 was removed"}},
		"agents": {
			func(s *policy.State) {
				s.Members.Set("a1", policy.Member{ID: "a1", Node: "p1", Agent: true})
				s.Members.Set("a2", policy.Member{ID: "a2", Node: "p2", Agent: true, Absent: true})
			},
			func(s *policy.State) {
				s.Members.Set("a1", policy.Member{ID: "a1", Node: "p1", Agent: true, Absent: true})
				s.Members.Set("a2", policy.Member{ID: "a2", Node: "p2", Agent: true})
			},
			[]string{"member member/p1: agent p1 is absent: others take over its probes", "member member/p2: agent p2 is reporting again, and its votes count"}},
	} {
		old := base.Clone()
		if c.old != nil {
			c.old(old)
		}

		next := old.Clone()
		c.next(next)
		e := New("ns1")
		e.EmitChanges(old, next)
		list, _ := e.Since(0)
		var got []string
		for _, ev := range list {
			got = append(got, fmt.Sprintf("%s %s: %s", ev.Type, ev.Object, ev.Text))
		}

		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func zoneAt(n dnszone.Name, rev uint64) *dnszone.Zone {
	z := dnszone.New(n)
	z.Rev = rev
	return z
}

// A node remembers the latest changes of each verdict, with their ballots, and forgets deleted checks.
func TestRecentVerdictChanges(t *testing.T) {
	e := New("ns1")
	s := nodetest.State(1)
	for i := range 20 {
		next := nodetest.AtIndex(s, s.Index+1)
		next.Verdicts.Set("web/a@tcp", policy.Verdict{
			Check: "web/a@tcp", Status: []policy.Status{policy.Down, policy.Up}[i%2], Ramp: 100, Since: int64(i), Ballots: []policy.Ballot{{Vantage: "ns1"}},
		})
		e.EmitChanges(s, next)
		s = next
	}

	list := e.RecentChanges("web/a@tcp")
	if len(list) != maxChangesPerCheck || list[0].Status != policy.Up || list[0].Was != policy.Down || list[0].Circuit != "closed" || list[0].Index != s.Index || len(list[7].Ballots) != 1 || list[7].Since != 12 {
		t.Errorf("RecentChanges() = %+v, want the last %d with ballots, from the rise at index %d back to time 12",
			list, maxChangesPerCheck, s.Index)
	}

	next := nodetest.AtIndex(s, s.Index+1)
	next.Verdicts.Delete("web/a@tcp")
	e.EmitChanges(s, next)
	if len(e.verdictChanges) != 0 {
		t.Errorf("a check that is gone is remembered: %v", e.verdictChanges)
	}
}

func TestEventsOfPrimaries(t *testing.T) {
	const (
		stop = "Stop b: DNS cannot fence a server, and clients may still be connected. Save any writes that a lacks, and rebuild b as a replica"
		find = "Nothing shows which is right. Find the server with the latest writes and stop the rest: DNS cannot fence them"
		keep = "Keep b running, as no other server takes writes. It counts as the primary once the cluster manager names it, or you remove a from the pool. It may lack the latest writes of a"
	)

	both := []string{"a", "b"}
	for want, is := range map[string]policy.Primary{
		"pool db: a and b claim to be the primary. " + stop:                   {Endpoint: "a", Settled: policy.ByManager, Rivals: both[1:], Alarmed: true},
		"pool db: a and b claim to be the primary. " + find:                   {Lost: 1, Rivals: both, Alarmed: true},
		"pool db: b claims to be the primary. " + keep:                        {Endpoint: "a", Lost: 1, Rivals: both[1:], Alarmed: true},
		"pool db: there is no primary":                                        {Endpoint: "a", Lost: 2},
		"pool db: there is no primary; the last one is no longer in the pool": {Before: "a", Lost: 2},
	} {
		old, next := policy.NewState(), policy.NewState()
		old.Primaries.Set("db", policy.Primary{Endpoint: is.Endpoint, Lost: is.Lost % 2})
		next.Primaries.Set("db", is)
		e := New("ns1")
		e.emitPrimaries(old, next)
		if list, _ := e.Since(0); len(list) != 1 || list[0].Text != want {
			t.Errorf("emitted %+v, want %q", list, want)
		}
	}
}
