package probes

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// alarmsOf returns the texts of a Prober's alarms.
func alarmsOf(p *Prober) string {
	var a policy.Alarms
	p.AddAlarms(&a)
	return strings.Join(a.Warnings, "\n")
}

// starve lets d pass while goroutines seem to wait for a CPU, which holds the Prober at about 100 probes a second.
func (w *testProber) starve(d, delay time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		w.pacer.Observe(time.Now(), delay)
		w.pacer.Observe(time.Now(), delay)
		time.Sleep(50 * time.Millisecond)
		synctest.Wait()
	}
}

func TestOverloadStretchesIntervalsEvenly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.5)})
		checks := makeChecks(600) // 300 probes a second
		for i := 200; i < len(checks); i++ {
			checks[i].Monitor.Interval *= 4
		}

		w.SetChecks(checks)
		defer w.start()()
		w.starve(30*time.Second, 30*time.Millisecond)
		w.mu.Lock()
		clear(w.starts)
		w.mu.Unlock()
		w.starve(time.Minute, 30*time.Millisecond)

		w.mu.Lock()
		for _, c := range checks {
			want := int(time.Minute / 3 / time.Duration(c.Monitor.Interval))
			if got := len(w.starts[c.ID]); got < want*3/4 || got > want*5/4 {
				t.Errorf("a check with the interval %v was probed %d times, want about %d", c.Monitor.Interval, got, want)
				break
			}
		}
		w.mu.Unlock()
		if got := alarmsOf(w.Prober); !strings.Contains(got, "short of CPU, so it probes each server 3.0 times less often") {
			t.Errorf("the alarm is %q", got)
		}

		// Only the first of three failures waits for a stretched interval.
		w.set(w.down, true, checks[0].ID)
		w.starve(6*time.Second, 30*time.Millisecond)
		if got := statuses(w.Report()); got != "d"+strings.Repeat("u", len(checks)-1) {
			t.Errorf("the opinions are %s, want only the first down", got)
		}

		time.Sleep(20 * time.Second)
		if got := alarmsOf(w.Prober); got != "" {
			t.Errorf("after the overload, the alarm is %q", got)
		}
	})
}

func TestDiscardedProbeChangesNothing(t *testing.T) {
	for _, confirm := range []time.Duration{0, 900 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestProber(t, Config{Rand: fixedRand(0)})
			checks := makeChecks(1)
			checks[0].Monitor.Confirm = units.Duration(confirm)
			w.SetChecks(checks)
			defer w.start()()

			time.Sleep(500 * time.Millisecond)
			w.mu.Lock()
			w.slow[checks[0].ID] = time.Hour
			w.mu.Unlock()
			time.Sleep(1800 * time.Millisecond) // one probe has timed out, and the next is running

			before := w.Report().Opinions[0]
			w.pacer.Observe(time.Now(), 300*time.Millisecond)
			time.Sleep(400 * time.Millisecond)
			if after := w.Report().Opinions[0]; after != before || after.Against != 1 {
				t.Errorf("confirm %v: a pause changed the opinion from %+v to %+v", confirm, before, after)
			}

			w.starve(10*time.Second, 200*time.Millisecond)
			if got := statuses(w.Report()); got != "d" {
				t.Errorf("confirm %v: on a node that stays busy, a server that hangs is %q, want down", confirm, got)
			}
		})
	}
}

func TestHangingServersHoldUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Concurrency: 8, Rand: fixedRand(0.5)})
		checks := makeChecks(50)
		for _, c := range checks[1:] {
			w.slow[c.ID] = time.Hour
		}

		w.cfg.Kinds["tcp"] = func(ctx context.Context, to Target) policy.Sample {
			s := w.probe(ctx, to)
			if !s.OK {
				s.Cause = monitor.CauseTimeout
			}
			return s
		}
		w.SetChecks(checks)
		w.run(40 * time.Second)

		starts := w.starts[checks[0].ID]
		if took := starts[len(starts)-1] - starts[len(starts)-11]; took != 10*time.Second || alarmsOf(w.Prober) != "" {
			t.Errorf("ten probes of the healthy server took %v, with the alarm %q; want 10s and none", took, alarmsOf(w.Prober))
		}
	})
}

func TestProbesStartInSmallBatches(t *testing.T) {
	for checks, want := range map[int]int{10: 1, 500: 5} {
		synctest.Test(t, func(t *testing.T) {
			w := newTestProber(t, Config{Batch: 5, Rand: fixedRand(0.5)})
			w.SetChecks(makeChecks(checks))
			w.run(2 * time.Second)

			together := map[time.Duration]int{}
			largest := 0
			for _, starts := range w.starts {
				together[starts[0]]++
				largest = max(largest, together[starts[0]])
			}
			if largest != want || len(w.starts) != checks {
				t.Errorf("%d of %d checks were probed, up to %d together; want %d together", len(w.starts), checks, largest, want)
			}
		})
	}
}
