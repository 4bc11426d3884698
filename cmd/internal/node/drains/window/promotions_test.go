package window

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// withPrimary returns a copy of s whose service sends writers to the named endpoint.
func withPrimary(s *policy.State, name string, since int64) *policy.State {
	s = s.Clone()
	o, _ := s.Services.Get(www)
	o.Spec.Steer.Role = monitor.RolePrimary
	s.Services.Set(www, o)
	s.Primaries.Set("web", policy.Primary{Endpoint: name, Since: since})
	return s
}

func TestPromotionAfterFollowingTheManager(t *testing.T) {
	follow := snapshot.Local{Writers: map[string]steer.Writers{"web": {Primary: "b"}}, Generation: 1}
	for name, reverted := range map[string]bool{"confirmed": false, "reverted first": true} {
		t.Run(name, func(t *testing.T) {
			w := newTrackerFixture(t)
			s := withPrimary(nodetest.State(1), "a", 1)
			w.publish(s)
			w.local = follow
			if gone := w.publish(s); len(gone) != 1 || gone[0].endpoint != epA {
				t.Fatalf("following the manager removed %+v", gone)
			}

			w.advance(time.Second)
			w.local = snapshot.Local{Generation: 2}
			if reverted {
				w.publish(s)
			}

			gone := w.publish(withPrimary(s, "b", 77))
			if len(gone) != 1 || gone[0].endpoint != epA || gone[0].cause != policy.DeparturePromotion || gone[0].decided != 77 ||
				gone[0].index != w.state.Index {
				t.Errorf("the promotion's departures are %+v", gone)
			}
		})
	}
}

// A node that only doubts the primary still sends writers to it, unless the pool refuses them.
func TestPromotionAfterDoubtingThePrimary(t *testing.T) {
	for unconfirmed, wantMoved := range map[string]bool{policy.UnconfirmedKeep: false, policy.UnconfirmedRefuse: true} {
		t.Run(unconfirmed, func(t *testing.T) {
			s := withPrimary(nodetest.State(1), "a", 1)
			pool, _ := s.Pools.Get("web")
			pool.Spec.Unconfirmed = unconfirmed
			s.Pools.Set("web", pool)

			w := newTrackerFixture(t)
			w.publish(s)
			for i, writers := range []steer.Writers{{Primary: "b"}, {Unconfirmed: true}} {
				w.local = snapshot.Local{Writers: map[string]steer.Writers{"web": writers}, Generation: uint64(i + 1)}
				w.publish(s)
				w.advance(time.Second)
			}

			w.local = snapshot.Local{Generation: 3}
			gone := w.publish(withPrimary(s, "b", 77))
			if len(gone) != 1 || gone[0].movedAt.IsZero() == wantMoved {
				t.Errorf("got the departures %+v, want one, with writers that left before it: %v", gone, wantMoved)
			}
		})
	}
}

// A node may keep a dead endpoint as its last resort until its island verdicts on the others end.
func TestVerdictDelayedByIslandVerdicts(t *testing.T) {
	w := newTrackerFixture(t)
	s := nodetest.WithVerdicts(nodetest.State(1), map[string]policy.Status{"web/a@tcp": policy.Down, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up})
	w.local = snapshot.Local{Down: map[string]bool{"web/b@tcp": true, "web/c@tcp": true}, Generation: 1}
	w.publish(s)
	w.local = snapshot.Local{Generation: 2}
	if gone := w.publish(s); len(gone) != 1 || gone[0].endpoint != epA || gone[0].cause != policy.DepartureVerdict {
		t.Errorf("the departures are %+v", gone)
	}
}
