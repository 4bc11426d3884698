package window

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestFailoverIsRememberedAfterDrainAndReturn(t *testing.T) {
	causes := []string{policy.DepartureVerdict, string(policy.Drain), policy.DepartureSteering}

	for services, forgotten := range map[int]uint64{keepDepartures - 1: 0, 2 * keepDepartures: 41, maxDepartures: 41} {
		w := newTrackerFixture(t)
		for i, cause := range causes {
			w.advance(time.Minute)
			for range services {
				w.tracker.add(Departure{cause: cause, index: uint64(40 + i), expiry: expiryFrom(w.now, 30)}, nil)
			}
			w.tracker.prune(w.now)
		}

		reply := (&Service{Recorder: &Recorder{Tracker: w.tracker}}).LocalDepartures()
		counts := map[string]int{}
		for _, d := range reply {
			counts[d.Cause]++
		}

		for _, cause := range causes {
			if want := min(services, keepDepartures); counts[cause] != want {
				t.Errorf("%d services: got %d departures by %s, want %d", services, counts[cause], cause, want)
			}
		}
		if got := forgottenUpTo(reply); got != forgotten {
			t.Errorf("%d services: forgotten up to %d, want %d", services, got, forgotten)
		}
	}
}

func TestLoweredTTLsDoNotDisplaceDepartures(t *testing.T) {
	withServices := func(s *policy.State) *policy.State {
		o, _ := s.Services.Get(www)
		for i := range maxDepartures {
			name := fmt.Sprintf("s%d.example.com", i)
			o.Spec.Name = dnszone.MustName(name)
			s.Services.Set(name, o)
		}
		return s
	}
	before := withServices(allUp())
	after := withServices(withTTL(allUp(), 5))

	for _, endpoint := range []string{epA, epB} { // a swap lists its endpoints in any order
		w := newTrackerFixture(t)
		w.publish(before)
		w.publish(withDrain(after, "c11", endpoint))

		if got := len(w.tracker.latest()); got != keepDepartures {
			t.Fatalf("got %d departures, want %d", got, keepDepartures)
		}
	}
}
