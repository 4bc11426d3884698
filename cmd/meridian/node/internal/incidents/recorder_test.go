package incidents

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

var (
	unfiltered api.ListIncidentsParams
	servers    = []string{"a/x", "a/z", "b/x", "c/x"} // of www
)

func TestTotalOutageHasNoRecoveryTime(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		report := policy.EvacuationReport{Kind: "failover", Result: "recovered", Targets: []string{"endpoint/a/x"}, Reached: 6e9}
		report.At.Decided = time.Now().UnixNano()
		report.At.Closed = report.At.Decided + 6e9
		w.set(policy.Down, "a/x", "a/z")
		w.pass(20)
		w.wantIncidents(unfiltered, 1, "Pool a went down; clients of www.example.com went to pool b", "connection refused", "had not ended")

		w.set(policy.Down, "b/x", "c/x")
		w.pass(30)
		w.set(policy.Up, servers...)
		report.At.Ended = time.Now().UnixNano()
		if w.Explain(w.Context(), &report, report.At.Ended) {
			w.Error("the report did not wait for the end of the incident")
		}

		w.pass(5)
		w.wantSpent(www, spent{up: 15, fallback: 20, down: 30})
		for _, level := range []int{feature.Incidents - 1, feature.Incidents} {
			w.edit(func(s *policy.State) { s.Feature = level })
			v := report
			w.Explain(w.Context(), &v, time.Now().UnixNano())
			w.wantText(drill.Markdown(&v), "# www.example.com was down: pools a, b and c went down")
			if v.Reached != 0 || drill.OutageOf(&v).Total != nil {
				w.Errorf("level %d: an outage has a recovery time: %+v", level, v)
			}

			if level == feature.Incidents {
				w.wantText(drill.Markdown(&v), "was down for 30s: clients had nowhere to go", "lasted 50s")
			} else if v.Summary != nil || v.Incidents != nil {
				w.Errorf("the report has fields that older nodes would drop: %+v", v)
			}
		}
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
		v := w.Unreported(w.State())
		if v == nil {
			w.Fatal("the outage has no report")
			return
		}
		w.wantText(drill.Markdown(v), "Pools b and c went down", "was down for 7s")

		w.edit(func(s *policy.State) { s.Reports.Set(v.ID, *v) })
		if again := w.Unreported(w.State()); again != nil {
			w.Errorf("it is reported again: %+v", again)
		}

		w.set(policy.Down, servers...)
		w.pass(100)
		w.set(policy.Up, "b/x")
		w.pass(20)
		if w.Unreported(w.State()) == nil {
			w.Error("a relapse that ends on a fallback has no report")
		}
	})
}

func TestOnlyRealFailuresCount(t *testing.T) {
	state := stateOf(t, document)
	for name, c := range map[string]struct {
		action policy.Action
		target string
		dead   []string
		title  string
		want   spent
	}{
		"drain":             {action: policy.Drain, target: "pool/a", want: spent{fallback: 5}},
		"drained and off":   {action: policy.Drain, target: "pool/a", dead: servers[:2], want: spent{fallback: 5}},
		"simulated failure": {action: policy.ForceDown, target: "pool/a", want: spent{fallback: 5}},
		"switched off":      {action: policy.ForceDown, target: "service/" + www},
		"the drain's destination fails": {
			action: policy.Drain, target: "pool/a", dead: []string{"b/x"}, title: "from pool b to pool c", want: spent{fallback: 5},
		},
		"forced up while dead": {
			action: policy.ForceUp, target: "pool/a", dead: servers[:2], title: "had errors", want: spent{degraded: 5},
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, state, func(w *world) {
				w.control(c.action, c.target)
				w.set(policy.Down, c.dead...)
				w.pass(5)

				c.want.up = 10
				w.wantSpent(www, c.want)
				w.wantIncidents(unfiltered, min(len(c.title), 1), c.title)
			})
		})
	}
}

func TestWhyBrazilGotEurope(t *testing.T) {
	simulate(t, stateOf(t, document, strings.Replace(document, "192.0.2.41", "192.0.2.42", 1)), func(w *world) {
		began := time.Now()
		w.set(policy.Down, "sa/x")
		w.pass(40)
		w.set(policy.Up, "sa/x")
		w.pass(10)

		w.wantIncidents(unfiltered, 1, "Region sa went down", "clients in Brazil and Argentina went from sa to eu", "changed pool sa in revision")
		w.wantIncidents(api.ListIncidentsParams{Country: "AR", Since: began.Add(time.Second)}, 1, "clients in Argentina went")
		for _, other := range []api.ListIncidentsParams{{Country: "DE"}, {Service: www}, {Since: time.Now()}, {Until: began.Add(-1)}} {
			w.wantIncidents(other, 0)
		}
	})
}

func TestServiceSeesOnlyItsPartOfAnIncident(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "sa/x", "a/x", "a/z")
		w.pass(5)
		w.set(policy.Down, "b/x", "c/x")
		w.pass(5)

		w.wantIncidents(unfiltered, 1, "was down: region sa and pools a, b and c", "Pools a, b and c went down between")
		w.wantIncidents(api.ListIncidentsParams{Service: "geo.example.com"}, 1, "Region sa went down; clients of geo.example.com went to eu")
	})
}

func TestDeadServerDoesNotGatherLaterIncidents(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.clockAhead = time.Hour // a wrong clock must not make the verdict look old
		w.set(policy.Down, "a/x")
		w.pass(100)
		w.wantIncidents(unfiltered, 1, "Endpoint a/x went down; www.example.com stayed up")

		for range 2 { // the second time is a relapse
			w.set(policy.Down, "a/z")
			w.pass(20)
			w.set(policy.Up, "a/z")
			w.pass(20)
		}
		w.wantIncidents(unfiltered, 2, "on a fallback for 40s", "lasted 1m0s")
	})
}

func TestIncidentEndsWhenClientsAreBack(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		w.pass(5)
		w.set(policy.Up, "a/z")
		w.pass(100)
		w.wantIncidents(unfiltered, 1, "and lasted 5s")
	})
}

func TestControlThatLeavesNoAddressIsDowntime(t *testing.T) {
	simulate(t, stateOf(t, document+"  - {name: one.example.com, steer: {pool: c}, lastResort: nodata}"), func(w *world) {
		w.control(policy.ForceDown, "pool/c")
		w.pass(5)
		w.wantSpent("one.example.com", spent{up: 10, down: 5})
	})
}

func TestFailureThatEndsADrillIsAnIncident(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.control(policy.ForceDown, "pool/a")
		w.pass(5)
		w.set(policy.Down, "b/x")
		w.edit(func(s *policy.State) { s.Controls.Delete("c1") })
		w.pass(5)
		w.wantIncidents(unfiltered, 1, "Pool b went down", "and lasted 1s")
	})
}

func TestIncidentSurvivesCrash(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, servers...)
		w.pass(70)
		if err := os.WriteFile(w.path("i1.json"), []byte(`{"id":"i1","eff`), 0o600); err != nil {
			w.Fatal(err)
		}

		if v := w.start("ns1", w.Dir).Unreported(w.State()); v != nil {
			w.Errorf("a restart reports the outage as over: %+v", v)
		}

		time.Sleep(day)
		w.Recorder = w.start("ns1", w.Dir)
		w.pass(5)
		w.wantIncidents(unfiltered, 1, "had not ended", "was stopped")
		w.wantSpent(www, spent{up: 10, down: 69})

		time.Sleep(time.Hour)
		w.set(policy.Up, servers...)
		w.Recorder = w.start("ns1", w.Dir)
		w.pass(1)
		w.wantIncidents(unfiltered, 1, "lasted at least 24h1m10s")

		time.Sleep(91 * day)
		w.pass(1)
		if files, _ := os.ReadDir(w.path("")); len(files) > 0 {
			w.Errorf("after 91 days, these files are left: %v", files)
		}
	})
}

func TestCompleteRecordOfAnotherNodeWins(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, servers...)
		w.pass(100)
		late := w.start("ns0", w.TempDir())
		late.observe(time.Now().UTC())
		late.tracker.records[0].ID = "i1"
		w.set(policy.Up, servers...)
		w.pass(1)

		w.peer, w.Recorder = w.Recorder, late
		w.wantIncidents(api.ListIncidentsParams{Service: www}, 1, "was down for 1m40s")
	})
}

func TestUnwatchedTimeIsNotUp(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.cutOff = true
		w.set(policy.Down, "sa/x")
		w.pass(20)
		w.wantIncidents(unfiltered, 1, "while it was cut off")

		w.cutOff, w.frozen = false, map[string]bool{"endpoint/a/x": true, "endpoint/eu/x": true}
		w.edit(func(*policy.State) {})
		w.pass(20)
		w.wantIncidents(unfiltered, 1)

		w.frozen = map[string]bool{"endpoint/c/x": true}
		w.edit(func(s *policy.State) { s.Services.Delete(www) })
		w.pass(20)
		w.wantSpent(www, spent{up: 10})
		w.wantSpent("geo.example.com", spent{up: 10, fallback: 20})
		w.wantSpent("bare.example.com", spent{})
	})
}

func TestLoadsAreAssessedOnlyIfTheyOverload(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.control(policy.Drain, "pool/a")
		w.pass(1)
		for _, load := range []float64{10, 20, 160} {
			w.edit(func(s *policy.State) { s.Loads.Set("pool/b", feed.Load{Target: "pool/b", Value: load}) })
			if got := w.outdatedBy(w.snap); got != (load > 100) {
				w.Errorf("a load of %v causes an assessment: %v", load, got)
			}
			w.pass(1)
		}
		w.wantIncidents(unfiltered, 1, "www.example.com had errors: pool b became overloaded")
	})
}

// BenchmarkObserve measures one observation of 10,000 services that each have a pool of their own.
func BenchmarkObserve(b *testing.B) {
	var pools, services strings.Builder
	var endpoints []string
	for i := range 10_000 {
		fmt.Fprintf(&pools, "  - {name: p%d, region: sa, monitor: m, endpoints: [{name: x, address: 198.18.%d.%d}]}\n", i, i/256, i%256)
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {failover: [{pool: p%[1]d}, {pool: eu}]}}\n", i)
		endpoints = append(endpoints, fmt.Sprintf("p%d/x", i))
	}

	w := newWorld(b, stateOf(b, strings.Replace(document, "services:\n", pools.String()+"services:\n"+services.String(), 1)))
	measure := func(name string, before func()) {
		b.Run(name, func(b *testing.B) {
			w.pass(0)
			for b.Loop() {
				b.StopTimer()
				before()
				w.snap.Finish(func() bool { return true })
				b.StartTimer()
				w.pass(0)
			}
		})
	}

	measure("same snapshot", func() {})
	measure("same answers", func() { w.edit(func(*policy.State) {}) })
	measure("one failure", func() { w.set(policy.Down, endpoints[0]) })
	measure("all fail", func() { w.set(policy.Down, endpoints...) })
}
