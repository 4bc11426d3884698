package window

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
)

// drainNow publishes the drain c50 of a target, and returns the query for its window.
func (w *trackerFixture) drainNow(target string) policy.WindowQuery {
	s := nodetest.AtIndex(w.state, 50)
	c := policy.Control{ID: "c50", Target: target, Action: policy.Drain, CreatedAt: w.now.UnixNano()}
	s.Controls.Set(c.ID, c)
	w.publish(s)
	return s.WindowOf(c, c.CreationIndex())
}

// churn records more expired departures of other endpoints than are kept.
func (w *trackerFixture) churn() {
	for _, cause := range []string{string(policy.Drain), policy.DepartureVerdict, policy.DepartureSteering} {
		for range keepDepartures + 1 {
			w.tracker.add(Departure{endpoint: "endpoint/shop/a", cause: cause, index: 60, expiry: expiryFrom(w.now, 30)}, nil)
		}
	}

	w.advance(time.Hour)
	w.tracker.prune(w.now)
}

func TestClosedWindowKeepsItsTime(t *testing.T) {
	for name, before := range map[string]func(*trackerFixture){
		"served": func(*trackerFixture) {},
		"just failed": func(w *trackerFixture) {
			w.publish(nodetest.WithVerdicts(w.state, map[string]policy.Status{"web/a@tcp": policy.Down}))
			w.advance(10 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newTrackerFixture(t), t.TempDir()
			store := w.newStore(dir, "boot-1")
			w.publish(allUp())
			before(w)

			q := w.drainNow(epA)
			first := w.tracker.cachedUntil(q)
			check := func(after string) {
				t.Helper()
				if got := w.tracker.cachedUntil(q); first.until.IsZero() || got.expiry != first.expiry || !got.left.Equal(first.left) {
					t.Fatalf("after %s: got %+v, want %+v", after, got, first)
				}
			}

			w.churn()
			check("other departures")

			store.save()
			w = w.afterRestart(dir, "boot-2", time.Hour, w.state)
			check("a reboot")

			w = w.afterRestart(dir, "boot-2", time.Hour, nodetest.AtIndex(w.state, 70))
			if !w.tracker.cachedUntil(q).isOpen(w.now) {
				t.Error("the window stays closed, although the file lacks the last changes")
			}
			w.churn()
			check("a crash")

			w.publish(withoutControl(w.state, "c50"))
			w.churn()
			if slices.ContainsFunc(w.tracker.list, func(e Departure) bool { return e.endpoint == epA }) {
				t.Error("the departures outlast the drain")
			}
		})
	}
}

// forgetful is a publisher that remembers no change.
type forgetful struct{}

func (forgetful) AppliedAt(uint64) time.Time  { return time.Time{} }
func (forgetful) PredatesProcess(uint64) bool { return false }

func TestForgottenPublicationKeepsItsTime(t *testing.T) {
	began := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	q := policy.WindowQuery{Index: 50, By: []string{"control/c50"}, DecidedAt: began}
	svc := &Service{Publisher: forgetful{}}

	for left, want := range map[time.Time]time.Time{{}: began, began.Add(time.Second): began.Add(time.Second)} {
		if got, _ := svc.tookEffect(q, began.Add(time.Hour), cacheStatus{left: left}); !got.Equal(want) {
			t.Errorf("with a departure at %v: published at %v, want %v", left, got, want)
		}
	}
}
