package membership

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy"
)

func TestWhenAnEdgeServesItsStoredState(t *testing.T) {
	for _, c := range []struct {
		name        string
		voters      []presence
		soon, later bool
	}{
		{name: "a voter runs", voters: []presence{voterDown, voterRunning, voterSilent}},
		{name: "all are down", voters: []presence{voterDown, voterDown, voterDown}, soon: true, later: true},
		{name: "one is silent", voters: []presence{voterDown, voterSilent, voterDown}, later: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			asked := false
			start := edgeStart{
				voters:    func() []policy.Member { return []policy.Member{{ID: "0"}, {ID: "1"}, {ID: "2"}} },
				look:      func(_ context.Context, m policy.Member) presence { return c.voters[m.ID[0]-'0'] },
				askAround: func(context.Context) { asked = true },
			}

			brief, cancel := context.WithTimeout(t.Context(), serveAnywayAfter/2)
			defer cancel()
			soon := start.await(brief)

			long, cancel := context.WithTimeout(t.Context(), 3*serveAnywayAfter)
			defer cancel()
			if later := start.await(long); soon != c.soon || later != c.later {
				t.Errorf("%s: it serves soon: %v, and later: %v; want %v and %v", c.name, soon, later, c.soon, c.later)
			}
			if asked != c.later {
				t.Errorf("%s: it asks whether it was confirmed as stopped: %v, want %v", c.name, asked, c.later)
			}
		})
	}
}

func TestEdgeDoesNotCatchUpWithALeaderlessVoter(t *testing.T) {
	for _, led := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			finished := false
			c := CatchUp{
				NeedsLeader:   true,
				PeerAddrs:     func() []string { return []string{"voter"} },
				FetchProgress: func(context.Context, string) (Progress, error) { return Progress{Led: led}, nil },
				Position:      func() policy.Position { return policy.Position{Index: 1} },
				HasLeader:     func() bool { return false },
				Finish:        func() { finished = true },
				Finished:      func() bool { return finished },
			}

			ctx, cancel := context.WithTimeout(t.Context(), serveAnywayAfter)
			defer cancel()
			c.Run(ctx)
			if finished != led {
				t.Errorf("the voter has a leader: %v, and the edge has finished: %v", led, finished)
			}
		})
	}
}
