package incidents

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

var (
	unfiltered api.ListIncidentsParams
	servers    = []string{"a/x", "a/z", "b/x", "c/x"} // all endpoints of www
)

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
			action: policy.Drain, target: "pool/a", dead: []string{"b/x"},
			title: "from pool b to pool c", want: spent{fallback: 5},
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

		w.wantIncidents(unfiltered, 1, "Region sa went down", "clients in Brazil and Argentina went from sa to eu",
			"changed pool sa in revision")
		w.wantIncidents(api.ListIncidentsParams{Country: "AR", Since: began.Add(time.Second)}, 1,
			"clients in Argentina went")
		others := []api.ListIncidentsParams{
			{Country: "DE"}, {Service: www}, {Since: time.Now()}, {Until: began.Add(-1)},
		}
		for _, other := range others {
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

		w.wantIncidents(unfiltered, 1, "was down: region sa and servers x", "z (192.0.2.12) went down between")
		w.wantIncidents(api.ListIncidentsParams{Service: "geo.example.com"}, 1,
			"Region sa went down; clients of geo.example.com went to eu")
	})
}

func TestDeadServerDoesNotGatherLaterIncidents(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		time.Sleep(time.Hour)
		w.clockAhead = time.Hour // a wrong clock must not make the verdict look old
		w.set(policy.Down, "a/x")
		w.pass(100)
		w.wantIncidents(unfiltered, 1, "Server x (192.0.2.11) went down; www.example.com stayed up")

		for range 2 { // the second time is a relapse
			w.set(policy.Down, "a/z")
			w.pass(20)
			w.set(policy.Up, "a/z")
			w.pass(20)
		}
		w.wantIncidents(unfiltered, 2, "Server z (192.0.2.12) went down again", "served elsewhere for 20s", "lasted 1m0s")
	})
}

func TestFirstFailureOfAPoolIsNoRelapse(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x")
		w.pass(3)
		w.set(policy.Up, "a/x")
		w.pass(3)
		w.set(policy.Down, "a/x", "a/z")
		w.pass(20)

		w.wantIncidents(unfiltered, 1, "Server x (192.0.2.11) went down",
			"Servers x (192.0.2.11) and z (192.0.2.12) went down")
		for _, e := range w.newest().Timeline {
			if e.Kind == "relapse" {
				t.Errorf("the timeline has the relapse %q, want none", e.Text)
			}
		}
	})
}

func TestSecondFailureOfAPoolIsOneRelapse(t *testing.T) {
	first := span{From: minute, To: 10 * minute}
	last := span{From: 9 * minute, To: 10 * minute}
	again := span{From: 11 * minute, To: 12 * minute}
	failed := func(s span, whole bool, targets ...string) *period {
		return &period{
			span: s, Since: s.From, Whole: whole, Recovered: true,
			Targets: targets,
		}
	}

	const x = "endpoint/a/x"
	const z = "endpoint/a/z"
	list := failuresIn([]*period{failed(first, false, x), failed(last, true, z), failed(again, true, x, z)})
	if len(list) != 4 || !list[2].relapse || !list[3].relapse {
		t.Errorf("got %d failures, want 4, of which the last two are relapses", len(list))
	}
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
	const service = "  - {name: one.example.com, steer: {pool: c}, lastResort: nodata}"

	simulate(t, stateOf(t, document+service), func(w *world) {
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
		w.wantIncidents(unfiltered, 1, "Server x (192.0.2.21) went down", "and lasted 1s")
	})
}

func TestIncidentSurvivesCrash(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, servers...)
		w.pass(70)
		if err := os.WriteFile(w.path("i1.json"), []byte(`{"id":"i1","eff`), 0o600); err != nil {
			w.Fatal(err)
		}

		w.Recorder = w.start("ns1", w.Dir)
		w.wantReports(0)

		time.Sleep(day)
		w.Recorder = w.start("ns1", w.Dir)
		w.pass(5)
		w.wantIncidents(unfiltered, 1, "had not ended", "was stopped")
		w.wantSpent(www, spent{up: 10, down: 72})

		time.Sleep(time.Hour)
		w.set(policy.Up, servers...)
		w.Recorder = w.start("ns1", w.Dir)
		w.pass(1)
		w.wantIncidents(unfiltered, 1, "lasted at least 24h1m14s")

		time.Sleep(91 * day)
		w.pass(1)
		if files, _ := os.ReadDir(w.path("")); len(files) > 1 {
			w.Errorf("after 91 days the files %v are left, want only the head", files)
		}
	})
}

func TestUnwatchedTimeIsNotUp(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.cutOff["ns1"] = true
		w.set(policy.Down, "sa/x")
		w.pass(20)
		w.wantIncidents(unfiltered, 1, "no node was up to date")

		w.cutOff["ns1"] = false
		w.frozen = map[string]bool{"endpoint/a/x": true, "endpoint/eu/x": true}
		w.edit(func(*policy.State) {})
		w.pass(20)
		w.wantIncidents(unfiltered, 1)

		w.frozen = map[string]bool{"endpoint/c/x": true}
		w.edit(func(s *policy.State) { s.Services.Delete(www) })
		w.pass(20)
		w.wantSpent(www, spent{up: 30})
		w.wantSpent("geo.example.com", spent{up: 10, fallback: 40})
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
				w.Errorf("outdatedBy = %v after a load of %v, want %v", got, load, load > 100)
			}
			w.pass(1)
		}
		w.wantIncidents(unfiltered, 1, "www.example.com had errors: pool b became overloaded")
	})
}

func TestRelapseJoinsItsIncidentAndTimeline(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		w.pass(20)
		w.set(policy.Up, servers...)
		w.pass(20)
		w.set(policy.Down, "a/x")
		w.pass(2)
		w.set(policy.Down, "a/z")
		w.pass(3)
		w.set(policy.Up, servers...)
		w.pass(20)
		w.wantIncidents(unfiltered, 1)

		v := w.newest()
		kinds := ""
		for _, e := range v.Timeline {
			kinds += e.Kind + " "
		}
		w.wantText(kinds, "probe verdict effect answers caches recovery probe relapse effect answers recovery end")

		s := v.Servers[0]
		if v.ServerCount != 2 || s.Failures != 2 || s.Error != "connection refused" ||
			v.Headline != "2 servers went down" {
			w.Errorf("got the headline %q and the servers %+v, want 2 servers, the first refused and failed twice",
				v.Headline, v.Servers)
		}
	})
}

func TestServerFailsWhileOtherClientsAreOnAFallback(t *testing.T) {
	const service = "  - {name: two.example.com, " +
		"steer: {geo: [{match: {countries: [BR]}, pool: c}], default: {pool: a}}}"

	simulate(t, stateOf(t, document+service), func(w *world) {
		w.edit(func(s *policy.State) { s.Services.Delete(www) })
		w.set(policy.Down, "c/x")
		w.pass(100)
		w.set(policy.Down, "a/x")
		w.pass(5)
		w.wantIncidents(unfiltered, 1, "Server x (192.0.2.11) went down")
	})
}

func TestServerThatHasYetToBootIsNoIncident(t *testing.T) {
	text := strings.Replace(document, "192.0.2.12}", "192.0.2.12}, {name: new, address: 192.0.2.13}", 1)
	grown := stateOf(t, document, text)
	simulate(t, stateOf(t, document), func(w *world) {
		w.edit(func(s *policy.State) {
			s.Pools.Set("a", *grown.Pools.Ref("a"))
			s.ConfigRevision++
		})
		w.pass(2)
		w.set(policy.Down, "a/new")
		w.pass(20)
		w.wantIncidents(unfiltered, 0)

		w.set(policy.Up, "a/new")
		w.pass(2)
		w.set(policy.Down, "a/new")
		w.pass(2)
		w.wantIncidents(unfiltered, 1)
	})
}

func TestCostOfFailovers(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		fail := func(seconds int, endpoints ...string) {
			w.set(policy.Down, endpoints...)
			w.pass(seconds)
			w.set(policy.Up, endpoints...)
			w.pass(20)
		}

		fail(30, "c/x") // a standby is in no answer, so its failure costs nothing
		w.wantCost(0, 0)
		fail(3, "a/x")
		w.wantCost(0, detection+3)
		fail(30, "a/x", "a/z") // the TTL window is a second longer than the TTL of 10
		w.wantCost(detection+11, detection+3)
		fail(30, servers...)
		w.wantCost(detection+11+detection+30, detection+3)
	})
}

// BenchmarkObserve measures one observation of 10,000 services that each have a pool of their own.
func BenchmarkObserve(b *testing.B) {
	state, endpoints := largeState(b, 10_000)
	w := newWorld(b, state)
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

	b.Run("merge and list", func(b *testing.B) {
		for b.Loop() {
			w.archive.merged = nil
			w.wantIncidents(unfiltered, 1)
		}
	})
}

func TestRemovalOfTheLastWorkingServerIsNamed(t *testing.T) {
	removed := stateOf(t, document, strings.Replace(document, ", {name: z, address: 192.0.2.12}", "", 1))
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x")
		w.pass(20)

		w.edit(func(s *policy.State) {
			s.Pools = removed.Pools
			s.ConfigRevision = removed.ConfigRevision
			s.Audit = removed.Audit
			s.AuditHead = removed.AuditHead
		})
		w.pass(5)
		w.wantIncidents(unfiltered, 1, "changed pool a in revision")
	})
}
