package probes

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// The target is probed at 1 s and every 10 s after, is down by 25 s, and is asked for then and a second later.
func TestRecheck(t *testing.T) {
	for name, c := range map[string]struct {
		confirm, undrained, dead bool
		want                     string
	}{
		"recovered":                 {confirm: true, want: "u [25s 25.25s 25.5s]"},
		"dead":                      {confirm: true, dead: true, want: "d [25s]"},
		"without confirm":           {want: "d []"},
		"undrained twice":           {confirm: true, undrained: true, dead: true, want: "d [25s 26s]"},
		"undrained without confirm": {undrained: true, want: "u [25s 26s 27s]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, checks := newTestProber(t, Config{Rand: fixedRand(0.1)}), confirmingChecks()
			check := &checks[0]
			check.Monitor.Rise = 3
			if !c.confirm {
				check.Monitor.Confirm = 0
			}

			w.set(w.down, true, check.ID)
			w.SetChecks(checks)
			stop := w.start()
			time.Sleep(25 * time.Second)
			w.set(w.down, c.dead, check.ID)
			before, rate := len(w.starts[check.ID]), w.Report().Opinions[0].Failures

			for range 2 {
				w.startRechecks([]uint64{check.Key, 99}, c.undrained)
				time.Sleep(time.Second)
			}
			time.Sleep(2 * time.Second)
			stop()

			if got := fmt.Sprint(statuses(w.Report()), " ", w.starts[check.ID][before:]); got != c.want {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
			if got := w.Report().Opinions[0].Failures; got != rate {
				t.Errorf("%s: the failure rate went from %+v to %+v", name, rate, got)
			}
		})
	}
}

func TestRechecksAreLimitedAndYieldToConfirmations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate = 20
		w, checks := newTestProber(t, Config{ExtraRate: rate}), makeChecks(1000)
		var keys []uint64
		for i := range checks {
			checks[i].Monitor = confirmingChecks()[0].Monitor
			w.down[checks[i].ID] = i > 0
			keys = append(keys, checks[i].Key)
		}

		probes := func() (n int) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for _, list := range w.starts {
				n += len(list)
			}
			return n
		}

		w.SetChecks(checks)
		defer w.start()()
		time.Sleep(time.Minute)
		before := probes()
		w.Recheck(keys)
		time.Sleep(10 * time.Second)
		if extra := probes() - before - len(checks); extra < 9*rate || extra > 11*rate {
			t.Errorf("%d extra probes in 10 s", extra)
		}

		w.set(w.down, true, checks[0].ID)
		w.Suspect(keys[:1])
		time.Sleep(800 * time.Millisecond)
		if w.Report().Opinions[0].Status != policy.Down {
			t.Error("the bursts delayed a confirmation")
		}
	})
}
