package incidents

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestUpgradedPeerOverrulesACutOffNode(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		dir := w.TempDir()
		old := history.OpenStateLog(dir) // the log of an up-to-date node that runs release 0.5.0
		began := old.Record(time.Now(), false, map[string]string{www: "up"})

		w.cutOff["ns1"] = true
		w.set(policy.Down, servers...)
		w.pass(20)
		w.set(policy.Up, servers...)
		w.pass(1)
		clear(w.cutOff)

		if err := errors.Join(began, old.Record(time.Now(), true, nil)); err != nil {
			w.Fatal(err)
		}
		old.Close()

		w.start("ns2", dir)
		w.pass(4)
		w.wantIncidents(unfiltered, 0)
		w.wantSpent(www, spent{up: 35})
	})
}

func TestPoolThatFailsUnobservedKeptNoClients(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		time.Sleep(4 * time.Second)
		w.set(policy.Up, servers...)
		w.pass(20)

		if text := drill.Markdown(w.wantReports(1)); strings.Contains(text, "of the same pool") {
			w.Errorf("the report says that clients stayed in their pool, although all of it failed:\n%s", text)
		}
	})
}

func TestDeletedServerHasNotRecovered(t *testing.T) {
	shrunk := stateOf(t, document, strings.Replace(document, ", {name: z, address: 192.0.2.12}", "", 1))
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/z")
		w.pass(3)
		w.edit(func(s *policy.State) {
			s.Pools.Set("a", *shrunk.Pools.Ref("a"))
			s.ConfigRevision++
		})
		w.pass(20)

		if v := w.wantReports(1); v.At.Restored != 0 || v.At.Closed == 0 {
			w.Errorf("want a whole TTL window and no recovery, got %+v", v.At)
		}
	})
}

func TestCostIsALowerBoundIfTheRecordBreaksOff(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/z")
		w.pass(3)
		time.Sleep(time.Minute)
		w.pass(3)

		if v, _ := w.Availability(www, day); !v.Total.Failovers.AtLeast {
			w.Errorf("got the exact cost %+v, want a lower bound", v.Total.Failovers)
		}
	})
}

func TestUnreadableSegmentHidesNoOther(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.archive.add(&segment{Name: "damaged", Version: 1, data: []byte("?"), end: w.now()})
		w.set(policy.Down, "a/z")
		w.pass(3)

		next := w.start("ns2", w.TempDir())
		next.Log = slog.New(slog.DiscardHandler)
		next.copySegments(w.Context(), copyTimeout)
		if got := len(next.archive.story().incidents); got != 1 {
			w.Errorf("the new node has %d incidents, want 1", got)
		}
	})
}

func TestFailedWriteIsRepeated(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		move := func(from, to string) {
			if err := os.Rename(from, to); err != nil {
				w.Fatal(err)
			}
		}

		w.Recorder.Log = slog.New(slog.DiscardHandler)
		move(w.path(""), w.path("")+"-away")
		w.set(policy.Down, servers...)
		w.pass(20)
		w.set(policy.Up, servers...)
		w.pass(20)

		move(w.path("")+"-away", w.path(""))
		w.pass(1)
		w.Recorder = w.start(w.Node, w.Dir)
		w.wantIncidents(unfiltered, 1, "was down for 20s")
	})
}

func TestMomentaryMoveIsNotOnTheMap(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		w.pass(1)
		w.set(policy.Down, "b/x")
		w.pass(20)

		if moves := w.newest().Moves; len(moves) != 1 || moves[0].To != "pool c" {
			w.Errorf("want only the move to pool c, got %+v", moves)
		}
	})
}

func TestDeadStandbyIsNotAServicesOwnIncident(t *testing.T) {
	const service = "  - {name: two.example.com, steer: {failover: [{pool: eu}, {pool: a}]}}"

	simulate(t, stateOf(t, document+service), func(w *world) {
		w.set(policy.Down, "a/x", "a/z")
		w.pass(100)
		w.set(policy.Down, "eu/x")
		w.pass(20)
		w.wantIncidents(api.ListIncidentsParams{Service: "two.example.com"}, 1, "two.example.com was down")
	})
}

func TestOutageDuringAnUpgradeIsToldOnce(t *testing.T) {
	const stored = `{"id":"i1","began":%[1]q,"until":%[2]q,"open":true,"causes":[{"code":"down","targets":["pool/a"],
 "began":%[1]q}],
"effects":[{"state":"down","services":["www.example.com"],"began":%[1]q,"until":%[2]q,"lasted":50000000000}]}`

	simulate(t, stateOf(t, document), func(w *world) {
		time.Sleep(time.Minute) // ns1 is away
		began := time.Now()
		w.set(policy.Down, servers...)
		time.Sleep(20 * time.Second)
		w.pass(30)

		dir := filepath.Join(w.TempDir(), "incidents")
		text := fmt.Appendf(nil, stored, began.Format(time.RFC3339), time.Now().Format(time.RFC3339))
		path := filepath.Join(dir, "i1.json")
		if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(path, text, 0o600)); err != nil {
			w.Fatal(err)
		}
		w.start("ns2", filepath.Dir(dir))
		w.pass(10)
		w.wantIncidents(unfiltered, 1, "was down for at least 20s", "was down for 40s so far")
	})
}

func TestSuspendedNodeDoesNotProlongAnOutage(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		paused := w.start("ns2", w.TempDir())
		w.set(policy.Down, servers...)
		w.pass(10)

		paused.suspension.tick(w.Context())
		delete(w.nodes, "ns2")
		w.set(policy.Up, servers...)
		w.pass(20)

		w.nodes["ns2"] = paused
		for range 5 {
			paused.suspension.tick(w.Context())
			w.pass(1)
			w.edit(func(*policy.State) {}) // the next state tells the paused node of the recovery
		}
		w.wantSpent(www, spent{up: 35, down: 10})
	})
}

func TestCrashLosesLittleOfAnOutage(t *testing.T) {
	for _, lasted := range []int{15, 60, 240} {
		simulate(t, stateOf(t, document), func(w *world) {
			w.set(policy.Down, servers...)
			w.pass(lasted)

			w.set(policy.Up, servers...)
			w.Recorder = w.start("ns1", w.Dir)

			effect := w.newest().Effects[0]
			if kept := effect.Until.Sub(effect.Began).Seconds(); kept < 0.9*float64(lasted)-2 {
				w.Errorf("of an outage of %d s, %v s were kept", lasted, kept)
			}
		})
	}
}
