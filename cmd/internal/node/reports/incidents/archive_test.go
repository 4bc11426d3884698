package incidents

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

func TestHistorySurvivesItsNodes(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, servers...)
		w.pass(40)
		w.set(policy.Up, servers...)
		w.pass(10)

		for _, name := range []string{"ns2", "ns3"} {
			next := w.start(name, w.TempDir())
			w.pass(4)
			delete(w.nodes, w.Node)
			w.Recorder = next
		}

		w.states.Close()
		w.Recorder = w.start(w.Node, w.Dir)
		w.wantIncidents(unfiltered, 1, "was down for 40s")
		w.wantSpent(www, spent{up: 28, down: 40})
		w.wantCost(detection+40, 0)
		if missing := w.List(w.Context(), unfiltered).Missing; !slices.Equal(missing, []string{"ns1", "ns2"}) {
			w.Errorf("%v could not be asked, want ns1 and ns2", missing)
		}
	})
}

func TestRoutineEvictsNoOutage(t *testing.T) {
	a := newArchive()
	a.add(&segment{Name: "outage", end: second, gravity: gravity(assess.StateDown)})
	for i := range int64(maxSegments + 1) {
		a.add(&segment{Name: fmt.Sprint(i), end: minute + i})
	}

	a.evict(60 * minute)
	if len(a.segments) != maxSegments || a.segments["outage"] == nil || a.segments["1"] != nil ||
		a.forgotten != minute+1 {
		t.Errorf("got %d segments, the outage %v and the time up to %d forgotten; want %d, the outage and %d",
			len(a.segments), a.segments["outage"], a.forgotten, maxSegments, minute+1)
	}
}

func TestRecordsOfRelease050Open(t *testing.T) {
	const stored = `{"id":"i1","began":"%[1]sT03:00:00Z","until":"%[1]sT03:02:00Z",
 "changes":["It began soon after alice changed pool a in revision 4"],
"causes":[{"code":"down","why":"timeout","targets":["pool/a"],"began":"%[1]sT03:00:00Z","last":"%[1]sT03:00:00Z"}],
 "effects":[
{"state":"fallback","moves":[{"from":"sa","to":"eu","countries":["BR"]}],"services":["www.example.com"],
 "began":"%[1]sT03:00:00Z","until":"%[1]sT03:02:00Z","lasted":89000000000},
{"state":"down","services":["www.example.com"],"began":"%[1]sT03:00:10Z","until":"%[1]sT03:00:41Z",
 "lasted":31000000000}]}`

	simulate(t, stateOf(t, document), func(w *world) {
		for _, node := range []string{"ns2", "ns3"} {
			dir := filepath.Join(w.TempDir(), "incidents")
			text := fmt.Appendf(nil, stored, time.Now().Add(-day).Format(time.DateOnly))
			if node == "ns3" { // ns3 saw only the end of the outage
				text = []byte(strings.NewReplacer("03:00:10", "03:00:30", ":31000", ":11000").Replace(string(text)))
			}
			path := filepath.Join(dir, "i1.json")
			if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(path, text, 0o600)); err != nil {
				w.Fatal(err)
			}
			w.start(node, filepath.Dir(dir))
		}
		w.pass(1)

		w.wantIncidents(unfiltered, 1, "03:00:00 UTC: timeout", "1m29s in all", "Brazil went from sa to eu",
			"down for 31s", "alice", "lasted 2m0s")
		w.wantReports(0)
		if v := w.newest(); v.Id != "i1" || len(v.Effects) != 2 {
			w.Errorf("got incident %s with the effects %+v, want i1 with two", v.Id, v.Effects)
		}

		v, _ := w.AvailabilityBetween(w.Context(), www, time.Now().Add(-3*day), time.Now().Add(-time.Hour))
		if v.Total.Down != 31 || v.Total.Failovers != nil {
			w.Errorf("want 31 s down, and no measured cost: %+v", v.Total)
		}
	})
}
