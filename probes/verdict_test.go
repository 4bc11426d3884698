package probes

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Verdicts follow a real HTTP server as it fails and recovers.
func TestFromServerToVerdict(t *testing.T) {
	broken := new(atomic.Bool)
	at := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	c := newTarget(t, at, monitor.Monitor{
		HTTP: &monitor.HTTPCheck{}, Interval: units.Duration(20 * time.Millisecond), Timeout: units.Duration(10 * time.Second), ConfirmOff: true,
	}).Check
	c.Revision = 1

	p, err := New(Config{Vantage: "v1", Guard: loopbackGuard})
	if err != nil {
		t.Fatal(err)
	}
	p.SetChecks([]policy.Check{c})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()

	s := policy.NewState()
	rule := health.Rule{Assigned: []health.Vantage{{ID: "v1", Label: "ns1"}}, Reachable: true}
	clock := int64(time.Hour)
	verdict := func() policy.VerdictChange {
		t.Helper()
		select {
		case <-p.Changed():
		case <-ctx.Done():
			t.Fatal("no opinion changed for a minute")
		}

		clock++
		edges := health.Step(s, []policy.Check{c}, []health.VantageReport{{Vantage: "v1", Opinions: p.Report().Opinions}}, rule, clock)
		if len(edges) != 1 {
			t.Fatalf("%d edges: %+v", len(edges), edges)
		}

		s.Verdicts.Set(c.ID, edges[0].Verdict)
		return edges[0]
	}
	if e := verdict(); e.Was != policy.Unknown || e.Status != policy.Up {
		t.Errorf("first: %+v", e)
	}
	broken.Store(true)
	if e := verdict(); e.Was != policy.Up || e.Status != policy.Down || e.Ballots[0].Error != "status 503" {
		t.Errorf("broken: %+v", e)
	}
	broken.Store(false)
	if e := verdict(); e.Was != policy.Down || e.Status != policy.Up {
		t.Errorf("healed: %+v", e)
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
