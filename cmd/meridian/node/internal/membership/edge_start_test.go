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
		voters      []presence // the last is a witness
		confirmed   bool
		soon, later bool
	}{
		{name: "a voter runs", voters: []presence{voterDown, voterRunning, voterDown}},
		{name: "all are down", voters: []presence{voterDown, voterDown, voterDown}, soon: true, later: true},
		{name: "only a witness runs", voters: []presence{voterDown, voterDown, voterRunning}, soon: true, later: true},
		{name: "one is silent", voters: []presence{voterDown, voterSilent, voterDown}, later: true},
		{name: "it was confirmed as stopped", voters: []presence{voterDown, voterDown, voterDown}, confirmed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := edgeStart{
				voters:    func() []policy.Member { return []policy.Member{{ID: "0"}, {ID: "1"}, {ID: "2", Witness: true}} },
				look:      func(_ context.Context, m policy.Member) presence { return c.voters[m.ID[0]-'0'] },
				confirmed: func(context.Context) bool { return c.confirmed },
			}

			brief, cancel := context.WithTimeout(t.Context(), serveAnywayAfter/2)
			defer cancel()
			soon := start.await(brief)

			long, cancel := context.WithTimeout(t.Context(), 3*serveAnywayAfter)
			defer cancel()
			if later := start.await(long); soon != c.soon || later != c.later {
				t.Errorf("%s: it serves soon: %v, and later: %v; want %v and %v", c.name, soon, later, c.soon, c.later)
			}
		})
	}
}
