package membership

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestWakingNodeWithholdsOnlyWhileBehind(t *testing.T) {
	const roundTrip = 300 * time.Millisecond
	for name, c := range map[string]struct {
		peer     uint64        // 0 if it does not answer
		caughtUp time.Duration // when this node moves from index 10 to 20
		want     time.Duration // without answers
		edge     bool
	}{
		"nothing happened":    {peer: 10, caughtUp: time.Hour},
		"it is an edge":       {peer: 10, caughtUp: time.Hour, edge: true, want: roundTrip},
		"nobody answers":      {caughtUp: time.Hour},
		"it catches up":       {peer: 20, caughtUp: 2 * time.Second, want: 2*time.Second - roundTrip},
		"it cannot catch up":  {peer: 20, caughtUp: time.Hour, want: maxWithhold - roundTrip},
		"it caught up before": {peer: 20, caughtUp: roundTrip / 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				woke := time.Now()
				var since time.Time
				var withheld time.Duration
				g := WakeGuard{
					AssumeBehind: c.edge,
					PeerAddrs:    func() []string { return []string{"dead", "peer"} },
					FetchApplied: func(_ context.Context, addr string) (uint64, error) {
						if addr == "dead" || c.peer == 0 {
							return 0, errors.New("no answer")
						}
						time.Sleep(roundTrip)
						return c.peer, nil
					},
					Published: func() uint64 {
						if time.Since(woke) < c.caughtUp {
							return 10
						}
						return 20
					},
					Withhold: func(on bool) {
						if !since.IsZero() {
							withheld += time.Since(since)
						}
						since = time.Time{}
						if on {
							since = time.Now()
						}
					},
				}

				g.wake(t.Context())
				if !since.IsZero() || (withheld-c.want).Abs() > progressPoll {
					t.Errorf("answers were withheld for %v instead of %v, and still are: %v", withheld, c.want, !since.IsZero())
				}
			})
		})
	}
}
