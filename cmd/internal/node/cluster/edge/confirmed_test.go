package edge

import (
	"context"
	"errors"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
)

func TestConfirmedEdgeWithholdsUntilItHasCaughtUp(t *testing.T) {
	stored := nodetest.State(1)
	for _, id := range []string{"self", "other"} {
		stored.Members.Set(id, policy.Member{ID: id, Cluster: id, Edge: true})
	}

	known := nodetest.AtIndex(stored, stored.Index+5)
	other := &Server{
		State: func() *policy.State { return known }, Reports: vantage.NewReportTable(),
		MovesWriters: func() bool { return false }, NoteServed: func(string, uint64) {},
	}

	served, withheld := stored.Index, false
	link := &Link{
		State: func() *policy.State { return stored }, Voters: func() []policy.Member { return nil },
		Served: func() uint64 { return served }, Withhold: func(on bool) { withheld = on },
		Peers: &rpc.Client{
			Self: func() string { return "self" },
			Exchange: func(_ context.Context, addr, _ string, in, out any) error {
				if addr != "other" {
					return errors.New("no route")
				}

				*out.(*News) = other.Serve("self", in.(CheckIn))
				return nil
			},
		},
	}

	link.AskAround(t.Context())
	if withheld {
		t.Error("an edge that nobody has confirmed as stopped withholds its answers")
	}

	known.Stops.Set("self", policy.Stop{Confirmed: new(policy.StopConfirmation)})
	link.AskAround(t.Context())
	for ; served <= known.Index; served++ {
		link.noteConfirmed(0)
		if withheld != (served < known.Index) {
			t.Errorf("at index %d of %d, it withholds its answers: %v", served, known.Index, withheld)
		}
	}
}
