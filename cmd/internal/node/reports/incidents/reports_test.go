package incidents

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

func TestFailoverThatBecomesAnOutageKeepsItsTimings(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		w.pass(20)
		w.wantIncidents(unfiltered, 1,
			"Servers x (192.0.2.11) and z (192.0.2.12) went down; clients of www.example.com went to pool b",
			"connection refused", "had not ended")

		w.set(policy.Down, "b/x", "c/x")
		w.pass(30)
		w.wantReports(0)
		w.set(policy.Up, servers...)
		w.pass(5)
		w.wantSpent(www, spent{up: 15, fallback: 20, down: 30})

		v := w.wantReports(1)
		w.wantReports(0)
		w.wantText(drill.Markdown(v), "# www.example.com was down: servers x")

		total := drill.OutageOf(v).Total
		if v.Reached != 0 || total == nil || *total != (detection+11)*time.Second {
			w.Errorf("want the timings of the failover, but no recovery time: %+v", v)
		}

		w.wantText(drill.Markdown(v), "was down for 30s: clients had nowhere to go", "lasted 50s")
	})
}

func TestOutageWithoutFailoverIsReportedOnce(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "b/x", "c/x")
		w.pass(100)
		w.wantIncidents(unfiltered, 0)

		w.set(policy.Down, "a/x", "a/z")
		w.pass(7)
		w.set(policy.Up, servers...)
		w.pass(1)
		w.wantText(drill.Markdown(w.wantReports(1)),
			"Servers x (192.0.2.21) and x (192.0.2.31) went down", "was down for 7s")
		w.wantReports(0)

		w.set(policy.Down, servers...)
		w.pass(100)
		w.set(policy.Up, "b/x")
		w.pass(20)
		w.wantReports(1)
	})
}

func TestLargeFailoverHasOneReportWithTimings(t *testing.T) {
	state, endpoints := largeState(t, 1200)
	simulate(t, state, func(w *world) {
		for some := range slices.Chunk(endpoints, 400) {
			w.set(policy.Down, some...)
			w.pass(8)
		}
		w.pass(60)
		w.set(policy.Up, endpoints...)
		w.pass(1)

		w.wantIncidents(unfiltered, 1)
		if o := drill.OutageOf(w.wantReports(1)); o.AtLeast || o.Caches == nil || *o.Publication != 16*time.Second {
			w.Errorf("got the timings %+v, want exact ones with caches and a publication of 16s", o)
		}
	})
}

func TestNodeThatDiesAfterAFailoverHasNotMissedIt(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.start("ns2", w.TempDir())
		w.start("ns3", w.TempDir())
		w.pass(5)
		delete(w.nodes, "ns3")
		w.set(policy.Down, "a/x", "a/z")
		w.pass(88)
		delete(w.nodes, "ns2")
		w.set(policy.Up, servers...)
		w.pass(20)

		if v := w.wantReports(1); !slices.Equal(v.Missing, []string{"ns3"}) {
			w.Errorf("%v missed the decision, want only ns3", v.Missing)
		}
	})
}

func TestFailoverWaitsForSecondaries(t *testing.T) {
	report := func(part func(decided time.Time) policy.SecondaryWindow) (v *policy.EvacuationReport) {
		simulate(t, stateOf(t, document), func(w *world) {
			w.set(policy.Down, "a/x", "a/z")
			decided := time.Unix(0, w.snap.State.Clock)
			w.departures = []policy.Departure{{
				Service:     www,
				Endpoint:    "endpoint/a/x",
				Cause:       policy.DepartureVerdict,
				DecidedAt:   decided,
				Secondaries: part(decided),
			}}

			w.pass(88)
			w.set(policy.Up, servers...)
			w.pass(20)
			v = w.wantReports(1)
		})
		return v
	}

	late := report(func(decided time.Time) policy.SecondaryWindow {
		return policy.SecondaryWindow{ClosesAt: decided.Add(time.Minute), Static: []string{"example.org"}}
	})
	if got := time.Duration(late.At.Closed - late.At.Decided); got != time.Minute || len(late.Missing) > 0 {
		t.Errorf("with a late secondary, the window lasts %v and lacks %q; want one minute and nothing",
			got, late.Missing)
	}

	behind := report(func(time.Time) policy.SecondaryWindow {
		return policy.SecondaryWindow{Behind: []string{"example.com"}}
	})
	text := drill.Markdown(behind)
	if behind.Reached != 0 || !strings.Contains(text, "the secondaries of example.com") {
		t.Errorf("with a secondary that is still behind, want no recovery time, and its zone named:\n%s", text)
	}
}

func TestFailureWithoutALeader(t *testing.T) {
	for code, blind := range map[string][]string{drill.CodeNoLeader: nil, drill.CodeOneView: {"ns2", "ns3"}} {
		simulate(t, stateOf(t, document), func(w *world) {
			w.start("ns2", w.TempDir())
			w.start("ns3", w.TempDir())
			w.cutOff = map[string]bool{"ns1": true, "ns2": true, "ns3": true}
			w.pass(10)

			all := maps.Clone(w.nodes)
			maps.DeleteFunc(w.nodes, func(name string, _ *Recorder) bool { return slices.Contains(blind, name) })
			w.island = map[string]bool{"a/x@m": true, "a/z@m": true}
			w.edit(func(*policy.State) {})
			w.nodes = all
			w.pass(20)

			w.island = nil
			w.edit(func(*policy.State) {})
			w.pass(5)
			clear(w.cutOff)
			w.pass(25)

			w.wantIncidents(unfiltered, 1, "status 503", "no node was up to date")
			if v := w.wantReports(1); v.Code != code {
				w.Errorf("got the code %q, want %q", v.Code, code)
			}
			w.wantReports(0)
		})
	}
}

func TestReturningNodeDoesNotDateTheFailover(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		lost := w.start("ns2", w.TempDir())
		w.cutOff["ns2"] = true
		w.pass(5)

		delete(w.nodes, "ns2")
		w.set(policy.Down, "a/x")
		w.nodes["ns2"] = lost
		w.pass(40)

		clear(w.cutOff)
		lost.NoteSwap(w.snap, []window.Removal{{
			Endpoint: "endpoint/a/x", Services: []snapshot.ServiceRef{{ID: www}}, Cause: policy.DepartureIsland,
			Index: w.snap.State.Index + 1, Published: time.Now(), Expires: time.Now().Add(10 * time.Second),
		}})
		w.pass(20)
		w.set(policy.Up, "a/x")
		w.pass(1)

		w.wantCost(0, detection+11)
		if split := drill.SplitOf(w.wantReports(1)); split == nil || !slices.Equal(split.Lost, []string{"ns2"}) {
			w.Errorf("want only ns2 to have missed the decision: %+v", split)
		}
	})
}

func TestLastingFailureWithALongTTLAndALaterFailure(t *testing.T) {
	simulate(t, stateOf(t, strings.Replace(document, "ttl: 10", "ttl: 7200", 1)), func(w *world) {
		// skip lets time go by quickly, with the fewest observations that leave no gap.
		skip := func(seconds int) {
			for range seconds / 25 {
				w.observe(w.Context())
				time.Sleep(25 * time.Second)
			}
			w.pass(1)
		}

		w.set(policy.Down, "a/x", "a/z")
		skip(7300)
		w.wantReports(0)
		skip(1800)
		w.wantText(w.wantReports(1).Title, "Servers x (192.0.2.11) and z (192.0.2.12) went down")

		w.pass(10)
		w.set(policy.Down, "b/x")
		w.pass(120)
		w.set(policy.Up, "b/x")
		skip(7200)

		const want = "Server x (192.0.2.21) went down; clients of www.example.com went to pool c"
		if got := w.wantReports(1).Title; got != want {
			w.Errorf("got the title %q, want %q", got, want)
		}
	})
}
