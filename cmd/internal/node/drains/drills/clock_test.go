package drills

import (
	"context"
	"reflect"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// windowsAt reports one departure, in which every time by the leader's clock is at.
type windowsAt struct {
	Windows
	at time.Time
}

func (w windowsAt) LastPromotion() time.Time { return w.at }

func (w windowsAt) Departures(context.Context) policy.Departures {
	return policy.Departures{
		Items: []policy.Departure{{
			DecidedAt: time.Unix(900, 0), CommittedAt: w.at, PublishedAt: w.at, ClosesAt: w.at,
			Nodes: []policy.NodeDeparture{{PublishedAt: w.at, ClosesAt: w.at, LastAnswer: w.at}},
		}},
		Outside:    []policy.AnswerObservation{{Named: w.at, Without: w.at}},
		Leaderless: []policy.Period{{From: w.at}},
		Running:    map[string]time.Time{"ns1": w.at},
	}
}

func TestDeparturesIgnoreTheLeadersWallClock(t *testing.T) {
	right := windowsAt{at: time.Unix(1000, 0)}
	for _, ahead := range []time.Duration{7 * time.Minute, -time.Hour} {
		env := &ClusterEnv{Windows: windowsAt{at: right.at.Add(ahead)}, Clock: timing.ClusterClock{WallAhead: func() time.Duration { return ahead }}}
		if got := env.Departures(t.Context()); !reflect.DeepEqual(got, right.Departures(t.Context())) || !env.LastPromotion().Equal(right.at) {
			t.Errorf("%v ahead: %+v, last at %v", ahead, got, env.LastPromotion())
		}
	}
}

func TestWaitAfterARestoreIsOnTheStateClock(t *testing.T) {
	published := time.Now().Add(-time.Minute)
	for _, ahead := range []time.Duration{2 * time.Hour, -2 * time.Hour} {
		env := &ClusterEnv{
			Clock: timing.ClusterClock{WallAhead: func() time.Duration { return ahead }},
			Settle: func(context.Context, uint64) []policy.Publication {
				return []policy.Publication{{PublishedAt: published}}
			},
		}

		got, _, err := env.windowEnd(t.Context(), policy.NewState(), new(policy.Drill), 1, true)
		if want := published.Add(time.Second - ahead); err != nil || !got.Equal(want) {
			t.Errorf("%v ahead: got %v and error %v, want %v", ahead, got, err, want)
		}
	}
}
