package incidents

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/api"
)

// record appends entries to the audit log, at the present time.
func (w *world) record(count int, e auditlog.Entry) {
	w.edit(func(s *policy.State) {
		e.Clock = s.Clock
		for range count {
			s.AppendAudit(e)
		}
	})
}

// skip lets time pass in which the node is off, and starts it again.
func (w *world) skip(d time.Duration) {
	w.states.Close()
	time.Sleep(d)
	w.Recorder = w.start(w.Node, w.Dir)
	w.pass(2)
}

func TestTimelineOutlastsTheAuditLog(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		program := auditlog.Entry{Actor: "fleet", Kind: "control.put", Object: "pool/b"}
		w.set(policy.Down, servers...)
		w.pass(5)
		w.record(2*maxEvents, program)
		w.pass(1)
		w.record(1, auditlog.Entry{Actor: "ann", Kind: "control.put", Object: "pool/a", Reason: "a closer look"})
		w.pass(1)
		w.record(2*maxEvents, program)
		w.set(policy.Up, servers...)
		w.pass(10)

		// Not even the kept entries have the action any more.
		w.edit(func(s *policy.State) {
			s.Audit, s.AuditHead = policy.NewState().Audit, nil
		})
		w.skip(history.Retention - day)

		next := w.start("ns2", w.TempDir())
		w.pass(2)
		delete(w.nodes, w.Node)
		w.Recorder = next

		lines := w.timelineText()
		w.wantText(strings.Join(lines, "\n"), "ann put a rule on pool a: a closer look", "went down", "are left out")
		if len(lines) > maxEvents {
			w.Errorf("got %d events, want at most %d", len(lines), maxEvents)
		}

		w.skip(3 * day)
		if logs := w.archive.story().logs; len(logs) > 0 {
			w.Errorf("%d logs of actions outlast the incident", len(logs))
		}
	})
}

func TestTimelineReadsKeptEntries(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, servers...)
		w.pass(5)
		w.record(1, auditlog.Entry{Actor: "ann", Kind: "control.put", Object: "pool/a", Reason: "a closer look"})
		w.record(auditlog.MaxEntries, auditlog.Entry{Actor: "tsig/dhcp", Kind: "zone.update"})
		w.wantText(strings.Join(w.timelineText(), "\n"), "a closer look")
	})
}

func TestLongTimelineKeepsActions(t *testing.T) {
	list := make([]api.IncidentEvent, 2*maxEvents)
	list[maxEvents].Kind = "operator"

	kinds := map[string]int{}
	for _, e := range withoutMiddle(list) {
		kinds[e.Kind]++
	}
	if kinds["operator"] != 1 || kinds["omitted"] != 1 || kinds[""] != maxEvents-2 {
		t.Errorf("got the kinds %v, want the action and one note among %d events", kinds, maxEvents)
	}
}

func TestLongFailureKeepsItsStart(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "a/x")
		w.pass(20)
		id := w.newest().Id

		w.skip(60 * day)
		w.skip(60 * day)
		if v := w.newest(); v.Id != id {
			w.Errorf("the incident is %s, want %s", v.Id, id)
		}
		w.wantIncidents(unfiltered, 1, "120d")
	})
}

// The manual gives these numbers.
func TestArchiveHoldsFailures(t *testing.T) {
	for voters, want := range map[int]int{3: 4500, 5: 2700} {
		simulate(t, stateOf(t, document), func(w *world) {
			w.set(policy.Down, "a/x")
			w.pass(30)
			w.set(policy.Up, "a/x")
			w.pass(10)

			a := newArchive()
			for _, seg := range w.archive.segments {
				for i := 0; seg.Head == nil && i < want*voters; i++ {
					like := *seg
					like.Name, like.Node = fmt.Sprint(seg.Name, i), fmt.Sprint("ns", i%voters)
					a.add(&like)
				}
				t.Log(seg.size)
			}

			stored := len(a.segments)
			if a.evict(w.now() + 60*minute); stored < want*voters || len(a.segments) != stored {
				w.Errorf("%d voters keep %d of the %d segments of %d failures", voters, len(a.segments), stored, want)
			}
		})
	}
}

func TestListSaysWhereItIsIncomplete(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		now := time.Now()
		beginsAt := func(since, until time.Time) time.Time {
			return w.List(w.Context(), api.ListIncidentsParams{Since: since, Until: until, Limit: 1}).BeginsAt
		}

		if at := beginsAt(time.Time{}, time.Time{}); !at.IsZero() {
			w.Errorf("a whole history begins at %v", at)
		}
		if at := beginsAt(time.Time{}, now.Add(-100*day)); !at.Equal(now.Add(-history.Retention)) {
			w.Errorf("a search beyond the retention begins at %v", at)
		}

		w.archive.forgotten = units.Nanos(now.Add(-55 * day))
		if at := beginsAt(time.Time{}, now.Add(-60*day)); !at.Equal(now.Add(-55 * day)) {
			w.Errorf("a search of evicted days begins at %v", at)
		}
		if at := beginsAt(now.Add(-day), time.Time{}); !at.IsZero() {
			w.Errorf("a search of the last day begins at %v", at)
		}
	})
}
