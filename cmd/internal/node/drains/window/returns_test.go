package window

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
)

func TestUndoneRemovalConfirmsNoLaterDecision(t *testing.T) {
	for name, c := range map[string]struct {
		down     []bool // on ns2, every ten seconds; the others decide after 25
		confirms bool
	}{
		"still removed":            {[]bool{true, true, true}, true},
		"back before the decision": {[]bool{true, false, false}, false},
		"back after it":            {[]bool{true, true, true, false}, true},
		"removed again":            {[]bool{true, false, true}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, dir := newTrackerFixture(t), t.TempDir()
			w.tracker = NewTracker(time.Now)
			noClock := func() (string, time.Duration) { return "", 0 }
			store := NewStore(w.tracker, dir, noClock, nodetest.DiscardLog())
			w.publish(allUp())

			decided := time.Now().Add(25 * time.Second).UnixNano()
			for _, down := range c.down {
				w.local.Down = nil
				if down {
					w.local.Down = map[string]bool{"web/a@tcp": true}
				}
				w.publish(w.state)
				time.Sleep(10 * time.Second)
			}

			store.save()
			restarted := NewStore(NewTracker(time.Now), dir, noClock, nodetest.DiscardLog())
			svc := Service{Recorder: &Recorder{Tracker: restarted.tracker}}

			m := newDepartureMerger()
			verdict := departureReply{Service: www, Endpoint: epA, Cause: policy.DepartureVerdict, Decided: decided, Index: w.state.Index + 1}
			m.add("ns1", verdict, time.Now())
			for _, d := range svc.LocalDepartures() {
				m.add("ns2", d, time.Now())
			}

			list := m.list()
			at := slices.IndexFunc(list, func(d policy.Departure) bool { return d.Cause == policy.DepartureIsland })
			if at < 0 || list[at].Replaces(&list[0]) != c.confirms {
				t.Errorf("%s: want a removal for which Replaces is %v, got %+v", name, c.confirms, list)
			}
		})
	}
}
