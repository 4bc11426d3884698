package probes

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
)

func wantStall(t *testing.T, p *Prober, cause string) {
	t.Helper()
	if err := p.Stalled(15 * time.Second); (err == nil) != (cause == "") || (err != nil && !strings.Contains(err.Error(), cause)) {
		t.Errorf("Stalled returns %v, want the cause %q", err, cause)
	}
}

func TestStalledByItsLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		w := newTestProber(t, Config{Registry: registry})
		unlock := w.lockFor("doing too much")
		time.Sleep(14 * time.Second)
		wantStall(t, w.Prober, "")

		time.Sleep(2 * time.Second)
		wantStall(t, w.Prober, "it has been doing too much for 16s")
		if _, err := registry.Gather(); err != nil { // it must not wait for the lock
			t.Error(err)
		}

		unlock()
		wantStall(t, w.Prober, "")
	})
}

func TestStalledByProbesThatNeverEnd(t *testing.T) {
	for cause, concurrency := range map[string]int{"any of the running probes": 1, "@m that has outlived its timeout": 10} {
		synctest.Test(t, func(t *testing.T) {
			w, release := newTestProber(t, Config{Concurrency: concurrency}), make(chan struct{})
			w.cfg.Kinds["tcp"] = func(context.Context, Target) policy.Sample {
				<-release
				return policy.Sample{OK: true}
			}
			w.SetChecks(makeChecks(3))
			stop := w.start()
			time.Sleep(20 * time.Second)
			wantStall(t, w.Prober, cause)
			if got := w.Blocked(15 * time.Second); got != (concurrency == 1) {
				t.Errorf("with %d slots, Blocked returns %v", concurrency, got)
			}

			close(release)
			time.Sleep(time.Second)
			wantStall(t, w.Prober, "")
			stop()
		})
	}
}

func TestHungProbeLosesItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{})
		checks := makeChecks(2)
		release := make(chan struct{})
		hangsFrom := time.Now().Add(time.Minute)
		w.cfg.Kinds["tcp"] = func(_ context.Context, target Target) policy.Sample {
			if target.Check.ID == checks[0].ID && time.Now().After(hangsFrom) {
				<-release
			}
			return policy.Sample{OK: true}
		}
		wantVotes := func(first policy.Status) {
			t.Helper()
			if o := w.Report().Opinions; o[0].Key != checks[0].Key || o[0].Status != first || o[1].Status != policy.Up {
				t.Errorf("the opinions are %+v, want %v and up", o, first)
			}
		}

		w.SetChecks(checks)
		stop := w.start()
		time.Sleep(time.Minute)
		wantVotes(policy.Up)

		time.Sleep(time.Minute)
		wantVotes(policy.Unknown)

		close(release)
		synctest.Wait()
		wantVotes(policy.Up)
		stop()
	})
}

func TestPauseIsNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{})
		w.SetChecks(makeChecks(1))
		j := w.tasks[0].job
		j.deadline.Store(new(time.Now().Add(-time.Minute))) // as if the process had been paused during a probe

		w.noteIfHung(j, time.Now())
		wantStall(t, w.Prober, "")

		time.Sleep(16 * time.Second)
		wantStall(t, w.Prober, "outlived its timeout")
	})
}

func TestTimeoutsAreNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, checks := newTestProber(t, Config{Concurrency: 2}), makeChecks(200)
		for _, c := range checks {
			w.slow[c.ID] = time.Hour
		}

		w.SetChecks(checks)
		stop := w.start()
		for range 120 {
			time.Sleep(time.Second)
			wantStall(t, w.Prober, "")
		}
		stop()
	})
}
