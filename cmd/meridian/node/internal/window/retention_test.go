package window

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

func TestFailoverIsRememberedAfterClientsReturn(t *testing.T) {
	for services, forgotten := range map[int]uint64{keepDepartures - 1: 0, 2 * keepDepartures: 40, maxDepartures: 40} {
		w := newTrackerFixture(t)
		for i, cause := range []string{policy.DepartureVerdict, policy.DepartureSteering} {
			w.advance(time.Minute)
			for range services {
				w.tracker.add(Departure{cause: cause, index: uint64(40 + i), until: w.now.Add(30 * time.Second)}, nil)
			}
			w.tracker.prune(w.now)
		}

		reply := (&Service{Recorder: &Recorder{Tracker: w.tracker}}).LocalDepartures()
		counts := map[string]int{}
		for _, d := range reply {
			counts[d.Cause]++
		}

		if want := min(services, keepDepartures); counts[policy.DepartureVerdict] != want || counts[policy.DepartureSteering] != want {
			t.Errorf("%d services: got %v, want %d of each", services, counts, want)
		}
		if got := forgottenUpTo(reply); got != forgotten {
			t.Errorf("%d services: forgotten up to %d, want %d", services, got, forgotten)
		}
	}
}
