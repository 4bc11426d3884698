package probes

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSimulatedOutageKeepsTheRealSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{Rand: fixedRand(0.25)})
		checks := makeChecks(1)
		w.SetChecks(checks)
		defer w.start()()
		time.Sleep(1500 * time.Millisecond)

		checks[0].Key = 99
		w.SimulateOutage(checks)
		time.Sleep(3200 * time.Millisecond) // the third probe began at 4.25 s, and is about to time out
		if got := statuses(w.Report()); got != "uu" {
			t.Errorf("before the third timeout, the real and the simulated opinion are %q, want uu", got)
		}

		time.Sleep(100 * time.Millisecond)
		if got := statuses(w.Report()); got != "ud" {
			t.Errorf("after it, they are %q, want ud", got)
		}
		if sampled, ok := w.ReplyCounts(); sampled != 1 || ok != 1 {
			t.Errorf("%d of %d targets count as replying, want 1 of 1", ok, sampled)
		}

		w.SimulateOutage(nil)
		if got := statuses(w.Report()); got != "u" {
			t.Errorf("after the outage, the opinions are %q, want u", got)
		}
	})
}
