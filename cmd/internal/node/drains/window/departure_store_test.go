package window

import (
	"math"
	"os"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// newStore returns a store for the fixture's tracker in dir, on a machine with the given boot ID.
func (w *trackerFixture) newStore(dir, boot string) *Store {
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	return NewStore(w.tracker, dir, func() (string, time.Duration) { return boot, w.now.Sub(began) }, nodetest.DiscardLog())
}

// afterRestart returns the fixture after a restart that took the given time.
func (w *trackerFixture) afterRestart(dir, boot string, took time.Duration, journal *policy.State) *trackerFixture {
	w.t.Helper()
	r := newTrackerFixture(w.t)
	r.now = w.now.Add(took)
	k := r.newStore(dir, boot)

	first, err := snapshot.Compile(nil, journal, snapshot.Local{})
	if err != nil {
		w.t.Fatal(err)
	}

	k.accountForRestart(journal, first)
	r.publish(journal)
	return r
}

func TestWindowsOutliveTheProcess(t *testing.T) {
	up := allUp()
	gone := nodetest.AtIndex(withDrain(up, "c11", epA), 11)
	start := func(t *testing.T) (*trackerFixture, *Store, string) {
		w := newTrackerFixture(t)
		dir := t.TempDir()
		k := w.newStore(dir, "boot-1")
		k.accountForRestart(nil, nil)
		w.publish(nodetest.AtIndex(up, 10))
		k.save()
		return w, k, dir
	}

	t.Run("what the file has goes on", func(t *testing.T) {
		w, k, dir := start(t)
		w.publish(gone)
		w.advance(5 * time.Second)
		k.save()

		r := w.afterRestart(dir, "boot-1", 10*time.Second, gone)
		if left := r.timeLeft(epA); left != 15*time.Second {
			t.Errorf("the window is open for %v, not 15 s", left)
		}
		if l := r.tracker.latest(); len(l) != 1 || l[0].cause != "drain" || !l[0].leftAt.Equal(w.now.Add(-5*time.Second)) {
			t.Errorf("it lists %+v", l)
		}
	})

	t.Run("after another boot nobody knows how long it took", func(t *testing.T) {
		w, k, dir := start(t)
		w.publish(gone)
		k.save()
		if left := w.afterRestart(dir, "boot-2", time.Hour, gone).timeLeft(epA); left != 30*time.Second {
			t.Errorf("the window is open for %v, not 30 s from the start", left)
		}
	})

	t.Run("killed between publication and file", func(t *testing.T) {
		w, _, dir := start(t)
		w.publish(gone) // the journal has it, but the file does not
		r := w.afterRestart(dir, "boot-1", time.Minute, gone)
		if left := r.timeLeft(epA); left != 30*time.Second {
			t.Errorf("the window is open for %v, not the service's TTL from the start of the process", left)
		}
	})

	t.Run("killed before the journal had it", func(t *testing.T) {
		w, _, dir := start(t)
		w.publish(gone)
		r := w.afterRestart(dir, "boot-1", time.Minute, nodetest.AtIndex(up, 10))
		if r.timeLeft(epA) != math.MaxInt64 {
			t.Error("what the journal's state hands out is not answered")
		}

		r.publish(gone)
		if left := r.timeLeft(epA); left != 30*time.Second {
			t.Errorf("the window is open for %v", left)
		}
	})

	for what, damage := range map[string]func(string) error{
		"missing": os.Remove,
		"cut off": func(p string) error { return os.Truncate(p, 20) },
		"damaged": func(p string) error {
			b, err := os.ReadFile(p)
			if err == nil {
				b[len(b)/2] ^= 1
				err = os.WriteFile(p, b, 0o600)
			}
			return err
		},
	} {
		t.Run(what, func(t *testing.T) {
			w, k, dir := start(t)
			w.publish(gone)
			k.save()
			if err := damage(dir + "/" + datadir.WindowFile); err != nil {
				t.Fatal(err)
			}

			r := w.afterRestart(dir, "boot-1", time.Hour, gone)
			if left := r.timeLeft(epA); left != 30*time.Second {
				t.Errorf("the window is open for %v, not as long as it might be", left)
			}
			if r.timeLeft(epB) != math.MaxInt64 {
				t.Error("b is not answered")
			}
			if l := r.tracker.latest(); len(l) != 0 {
				t.Errorf("it lists %+v, whose departure was not observed", l)
			}
		})
	}

	t.Run("a node that has given up its state may have served anything", func(t *testing.T) {
		_, _, served := start(t)
		first, err := snapshot.Compile(nil, gone, snapshot.Local{})
		nodetest.Must(t, err)

		for dir, want := range map[string]time.Duration{served: 30 * time.Second, t.TempDir(): 0} {
			r := newTrackerFixture(t)
			r.newStore(dir, "boot-1").accountForLostState(first)
			r.publish(gone)
			if left := max(0, r.timeLeft(epA)); left != want {
				t.Errorf("the window is open for %v, want %v", left, want)
			}
		}
	})

	t.Run("a state that cannot be compiled", func(t *testing.T) {
		r := newTrackerFixture(t)
		r.newStore(t.TempDir(), "boot-1").accountForRestart(up, nil)
		r.publish(gone)
		if left := r.timeLeft(epA); left != 30*time.Second {
			t.Errorf("the window is open for %v", left)
		}
	})
}
