package vantage

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
)

// A vantage sends one report per period, whatever changes. The first change is sent at once, and later ones wait
// for the next period.
func TestReportsAtAConstantRate(t *testing.T) {
	tier.LongWithRace(t, "mostly computes; make test runs it without the detector")
	synctest.Test(t, func(t *testing.T) {
		changed := make(chan struct{}, 1)
		var mu sync.Mutex
		var sent []time.Duration
		began := time.Now()
		var opinions atomic.Int64
		r := Reporter{
			BytesSent:  NewBytesCounter(prometheus.NewRegistry()),
			Recipients: func() []policy.Member { return []policy.Member{{Cluster: "peer"}} },
			Current: func() policy.Report {
				return policy.Report{Vantage: "m1", Opinions: make([]policy.Opinion, opinions.Load())}
			},
			Changed: changed, DeliverLocal: func(policy.Report) {},
			Send: func(context.Context, string, ReportCall, []byte) error {
				mu.Lock()
				defer mu.Unlock()
				sent = append(sent, time.Since(began))
				return nil
			},
		}

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- r.Run(ctx) }()
		const period = minReportPeriod

		counts := func(want int, what string) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if len(sent) != want {
				t.Fatalf("%s: %d tables instead of %d: %v", what, len(sent), want, sent)
			}
		}

		time.Sleep(10 * period)
		counts(10, "calm")
		time.Sleep(period / 4)
		changed <- struct{}{}
		counts(11, "a change goes at once")
		time.Sleep(period / 4)
		changed <- struct{}{}
		counts(11, "the next waits")
		time.Sleep(period / 2)
		counts(12, "for its period, and not for the end of it")

		for range 100 {
			time.Sleep(period / 10)
			select {
			case changed <- struct{}{}:
			default:
			}
		}

		counts(22, "changes all the time")
		opinions.Store(reportRate) // 17 bytes each, which gives the longest period
		time.Sleep(2 * maxReportPeriod)
		synctest.Wait()

		mu.Lock()
		before := len(sent)
		mu.Unlock()

		time.Sleep(10 * maxReportPeriod)
		counts(before+10, "a large table")
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestBlockedProberSendsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var blocked atomic.Bool
		var delivered atomic.Int64
		r := Reporter{
			BytesSent:    NewBytesCounter(prometheus.NewRegistry()),
			Recipients:   func() []policy.Member { return []policy.Member{{Cluster: "peer"}} },
			Current:      func() policy.Report { return policy.Report{Vantage: "m1"} },
			Blocked:      blocked.Load,
			DeliverLocal: func(policy.Report) { delivered.Add(1) },
			Send: func(context.Context, string, ReportCall, []byte) error {
				delivered.Add(1)
				return nil
			},
		}
		var running sync.WaitGroup
		running.Go(func() { _ = r.Run(t.Context()) })
		t.Cleanup(running.Wait)

		for _, is := range []bool{false, true, false} {
			blocked.Store(is)
			delivered.Store(0)
			time.Sleep(time.Second)
			synctest.Wait()
			if n := delivered.Load(); (n == 0) != is {
				t.Errorf("%d reports in a second, while Blocked returns %v", n, is)
			}
		}
	})
}
