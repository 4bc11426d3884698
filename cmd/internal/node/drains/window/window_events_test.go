package window

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestWindowEvents(t *testing.T) {
	for _, c := range []struct {
		what string
		ask  func(since time.Duration) policy.Window
		want []string
	}{
		{"a window", func(since time.Duration) policy.Window {
			switch {
			case since < 2*time.Second:
				return policy.Window{State: policy.WindowPublishing}
			case since < 33*time.Second:
				return policy.Window{State: policy.WindowDraining}
			}
			return policy.Window{State: policy.WindowDrained}
		}, []string{"2s draining server web/a and 1 more left the answers", "33s drained cached answers for www.example.com with server web/a and 1 more have expired"}},
		{"one that is served again", func(since time.Duration) policy.Window {
			w := policy.Window{State: policy.WindowDraining}
			if since > 0 {
				w.StillServed = []string{epA}
			}
			return w
		}, []string{"0s draining server web/a and 1 more left the answers"}},
		{"a node that stays out of reach", func(time.Duration) policy.Window {
			return policy.Window{State: policy.WindowIncomplete, Nodes: []policy.NodeWindow{{Node: "ns3"}}}
		}, []string{"5m1s incomplete the TTL window of server web/a and 1 more is incomplete: cannot reach [ns3]; if it is off, run meridian cluster confirm-stopped ns3"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			var reply []string
			var asked policy.WindowQuery
			w := NewWatcher(func(_ context.Context, q policy.WindowQuery) policy.Window {
				asked = q
				v := c.ask(time.Since(began))
				if v.State == policy.WindowDraining {
					v.ClosesAt = began.Add(33 * time.Second)
				}
				return v
			}, func(ev notification.Event) {
				reply = append(reply, fmt.Sprint(time.Since(began), " ", ev.Data.(Event).State, " ", ev.Text))
			})

			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error, 1)
			go func() { done <- w.Run(ctx) }()

			for _, g := range GroupByDecision([]Departure{
				{service: www, endpoint: epB, cause: "drain", by: "control/c17", index: 17},
				{service: www, endpoint: epA, cause: "drain", by: "control/c17", index: 17},
			}) {
				g.before = policy.NewState()
				w.follow(g)
			}

			time.Sleep(10 * time.Minute) // fake time
			cancel()
			<-done
			if asked.Index != 17 || len(asked.Endpoints) != 2 || len(asked.Services) != 1 {
				t.Errorf("%s: asked for %+v", c.what, asked)
			}
			if len(reply) != len(c.want) {
				t.Fatalf("%s: emitted %q", c.what, reply)
			}

			for i := range reply {
				if !strings.HasPrefix(reply[i], c.want[i]) {
					t.Errorf("%s: emitted %q, not %q", c.what, reply[i], c.want[i])
				}
			}

			if w.busy != 0 {
				t.Errorf("%s: %d are still followed", c.what, w.busy)
			}
		})
	}
}

func TestOnlyFailuresAreFailovers(t *testing.T) {
	got := failovers(GroupByDecision([]Departure{
		{service: "www", endpoint: "a", cause: policy.DepartureVerdict, by: "check/a"},
		{service: "www", endpoint: "b", cause: policy.DepartureVerdict, by: "check/b"},
		{service: "api", endpoint: "c", cause: string(policy.Drain)},
		{service: "api", endpoint: "d", cause: policy.DepartureSteering},
	}))
	if want := (map[metrics.Failover]bool{{Service: "www", Cause: policy.DepartureVerdict}: true}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
