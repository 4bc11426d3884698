package window

import (
	"fmt"
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

const (
	epA = "endpoint/web/a"
	epB = "endpoint/web/b"
	www = "www.example.com"
)

// failer is the part of testing.T that rapid.T also has.
type failer interface {
	Helper()
	Fatal(args ...any)
}

// trackerFixture feeds a tracker with published states, on a fake clock.
type trackerFixture struct {
	t         failer
	now       time.Time
	tracker   *tracker
	snap      *snapshot.Snapshot
	state     *policy.State
	local     snapshot.Local
	given     time.Time // time of the last answer that named endpoint a
	batched   bool      // changes are applied, but not yet published
	restoring bool      // and the tracker does not hear of their commits
}

func newTrackerFixture(t failer) *trackerFixture {
	w := &trackerFixture{t: t, now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	w.tracker = NewTracker(func() time.Time { return w.now })
	return w
}

// publish publishes a state, and returns its departures.
func (w *trackerFixture) publish(s *policy.State) []Departure {
	w.t.Helper()
	if w.state != nil && s.Index <= w.state.Index {
		s = nodetest.AtIndex(s, w.state.Index+1)
	}

	next, err := snapshot.Compile(w.snap, s, w.local)
	if err != nil {
		w.t.Fatal(err)
	}

	l := publish.Swap{Old: w.snap, Next: next, Source: s, LastAnswers: func(_ int32, yield func(string, time.Time)) {
		if !w.given.IsZero() {
			yield(epA, w.given)
		}
	}}

	w.snap, w.state = next, s
	return w.tracker.Record(l)
}

func (w *trackerFixture) advance(d time.Duration) { w.now = w.now.Add(d) }

// timeLeft returns the time left in an endpoint's window, without the slack. It returns the maximum if the endpoint is
// served.
func (w *trackerFixture) timeLeft(endpoint string) time.Duration {
	h := w.tracker.cachedUntil(policy.WindowQuery{Endpoints: []string{endpoint}})
	if h.served[endpoint] {
		return math.MaxInt64
	}
	return h.until.Sub(w.now)
}

func withDrain(s *policy.State, id string, endpoints ...string) *policy.State {
	s = s.Clone()
	for _, e := range endpoints {
		s.Controls.Set(id, policy.Control{ID: id, Target: e, Action: policy.Drain, CreatedAt: s.Clock + 5})
	}
	return s
}

func withoutControl(s *policy.State, id string) *policy.State {
	s = s.Clone()
	s.Controls.Delete(id)
	return s
}

// withTTL returns a copy of s in which the service has a TTL of n seconds.
func withTTL(s *policy.State, n uint32) *policy.State {
	s = s.Clone()
	o, _ := s.Services.Get(www)
	o.Spec.TTL, o.Rev = &policy.TTL{Min: units.Seconds(n), Max: units.Seconds(n)}, o.Rev+1
	s.Services.Set(www, o)
	return s
}

// allUp returns a state in which all endpoints are up, and the TTL is 30 seconds.
func allUp() *policy.State {
	return withTTL(nodetest.WithVerdicts(nodetest.State(1), map[string]policy.Status{"web/a@tcp": policy.Up, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up}), 30)
}

func TestDepartureIsCachedForItsTTL(t *testing.T) {
	w := newTrackerFixture(t)
	s := allUp()
	w.publish(s)
	w.given = w.now
	w.advance(10 * time.Second)

	gone := w.publish(withDrain(s, "c11", epA))
	if len(gone) != 1 || gone[0].endpoint != epA || gone[0].service != www || gone[0].cause != "drain" || gone[0].by != "control/c11" || gone[0].ttl != 30 ||
		gone[0].index != 11 || gone[0].decided != s.Clock+5 || !gone[0].lastAnswer.Equal(w.given) {
		t.Fatalf("what left is %+v", gone)
	}

	w.advance(29 * time.Second)
	if left := w.timeLeft(epA); left != time.Second {
		t.Errorf("the window is open for %v, not 1 s", left)
	}
	if w.timeLeft(epB) != math.MaxInt64 {
		t.Error("b is not answered by")
	}
}

func TestDepartureCauses(t *testing.T) {
	up := allUp()
	spec := up.Clone()
	o, _ := spec.Pools.Get("web")
	o.Rev, o.Spec.Endpoints = 2, o.Spec.Endpoints[1:]
	spec.Pools.Set("web", o)
	down := nodetest.WithVerdicts(up, map[string]policy.Status{"web/a@tcp": policy.Down})
	v, _ := down.Verdicts.Get("web/a@tcp")
	v.Since = 77
	down.Verdicts.Set("web/a@tcp", v)

	for _, c := range []struct {
		what    string
		next    *policy.State
		cause   string
		decided int64
	}{
		{"a verdict", down, policy.DepartureVerdict, 77},
		{"the document", spec, policy.DepartureConfiguration, up.Clock},
		{"a drain of what is down too", withDrain(down, "c9", epA), "drain", up.Clock + 5},
	} {
		w := newTrackerFixture(t)
		w.publish(up)
		gone := w.publish(c.next)
		if len(gone) != 1 || gone[0].cause != c.cause || gone[0].decided != c.decided {
			t.Errorf("%s: departures = %+v, want one with the cause %v, decided at %d",
				c.what, gone, c.cause, c.decided)
		}
	}
}

// A TTL that was lowered before the drain leaves resolvers with the longer one.
func TestEarlierLongerTTLStillCounts(t *testing.T) {
	w := newTrackerFixture(t)
	s := withTTL(allUp(), 300)
	w.publish(s)

	s = withTTL(s, 30)
	if gone := w.publish(s); len(gone) != 0 {
		t.Errorf("a lower TTL takes %v out", gone)
	}

	w.advance(100 * time.Second)
	w.publish(withDrain(s, "c11", epA))
	if left := w.timeLeft(epA); left != 200*time.Second {
		t.Errorf("the window is open for %v, not the 200 s that the TTL before leaves", left)
	}

	w.advance(170 * time.Second)
	if left := w.timeLeft(epA); left != 30*time.Second {
		t.Errorf("the window is open for %v, not 30 s", left)
	}
}

// An endpoint that is served again has no window, and gets a new one when it next leaves.
func TestEndpointServedAgainHasNoWindow(t *testing.T) {
	w := newTrackerFixture(t)
	s := allUp()
	w.publish(s)
	w.publish(withDrain(s, "c11", epA))
	w.advance(10 * time.Second)
	w.publish(s)

	if w.timeLeft(epA) != math.MaxInt64 {
		t.Error("a window of what is answered is about to close")
	}

	w.advance(time.Hour)
	w.publish(withDrain(s, "c13", epA))
	if left := w.timeLeft(epA); left != 30*time.Second {
		t.Errorf("the window is open for %v", left)
	}

	// With everything drained, the endpoints are still served (tier 3).
	all := s.Clone()
	all.Controls.Set("c14", policy.Control{ID: "c14", Target: "pool/web", Action: policy.Drain, CreatedAt: 9})
	w.publish(all)
	if h := w.tracker.cachedUntil(policy.WindowQuery{Endpoints: []string{epA}, Index: 14}); !h.served[epA] {
		t.Error("no warning that a drained endpoint is answered because nothing else is left")
	}
}

func TestTheTrackerIsBounded(t *testing.T) {
	w := newTrackerFixture(t)
	s := allUp()
	w.publish(s)
	w.publish(withDrain(s, "c11", epA))
	long := w.now.Add(30 * time.Second)

	for i := range maxDepartures + 2*keepDepartures {
		w.tracker.mu.Lock()
		w.tracker.add(Departure{
			service: "other.example.com", endpoint: fmt.Sprint("endpoint/other/", i), cause: policy.DepartureVerdict,
			leftAt: w.now, expiry: expiryFrom(w.now, 20),
		}, nil)
		w.tracker.mu.Unlock()
		if i%keepDepartures == 0 {
			w.tracker.mu.Lock()
			w.tracker.prune(w.now)
			w.tracker.mu.Unlock()
		}
	}

	w.tracker.mu.Lock()
	w.tracker.prune(w.now)
	n := len(w.tracker.list)
	w.tracker.mu.Unlock()
	if n > maxDepartures {
		t.Errorf("%d departures are kept", n)
	}
	if h := w.tracker.cachedUntil(policy.WindowQuery{Endpoints: []string{epA}}); h.until.Before(long) {
		t.Error("a window that there was no room for closes too early")
	}
}

// A resolver that respects TTLs queries at random times. It must never hold an endpoint after the tracker's window has
// closed.
func TestPropertyWindows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newTrackerFixture(t)
		s := allUp()
		held := map[string]time.Time{} // by endpoint; a resolver counts whole seconds, so it may hold an answer a second longer
		fetch := func() {
			for i := range w.snap.Services.Len() {
				svc := w.snap.Services.At(int32(i))
				for r := range 64 { // cover every possible answer
					d := w.snap.Decide(snapshot.Query{Service: int32(i), Kind: policy.IPv4, Rand: uint64(r) << 58})
					if d.Set < 0 {
						continue
					}
					for _, e := range svc.Sets[d.Set].Endpoints {
						held[e] = timing.Later(held[e], w.now.Add(time.Duration(d.TTL+1)*time.Second))
					}
				}
			}
		}

		w.publish(s)
		fetch()
		always := rapid.Bool().Draw(t, "always asked")
		names := []string{"a", "b", "c"}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			name := rapid.SampledFrom(names).Draw(t, "endpoint")
			id, check := "c-"+name, "web/"+name+"@tcp"
			switch rapid.IntRange(0, 5).Draw(t, "what") {
			case 0:
				s = withDrain(s, id, "endpoint/web/"+name)
			case 1:
				s = withoutControl(s, id)
			case 2:
				s = nodetest.WithVerdicts(s, map[string]policy.Status{check: policy.Down})
			case 3:
				s = nodetest.WithVerdicts(s, map[string]policy.Status{check: policy.Up})
			case 4:
				s = withTTL(s, rapid.SampledFrom([]uint32{0, 1, 5, 30, 300}).Draw(t, "ttl"))
			case 5:
				w.advance(time.Duration(rapid.Int64Range(0, int64(90*time.Second)).Draw(t, "time")))
			}

			if always || rapid.Bool().Draw(t, "asked") {
				fetch() // just before the change
			}

			w.publish(s)
			for _, name := range names {
				e := "endpoint/web/" + name
				h := w.tracker.cachedUntil(policy.WindowQuery{Endpoints: []string{e}})
				if h.served[e] {
					continue
				}

				closes := h.until.Add(time.Duration(policy.WindowSlack))
				if h.until.IsZero() {
					closes = w.now
				}
				if hold := held[e]; hold.After(closes) && hold.After(w.now) {
					t.Fatalf("%s: a resolver holds it until %v, and the window closes at %v", e, hold.Sub(w.now), closes.Sub(w.now))
				}
			}
		}

		// The window is not padded: it matches the cache of a resolver that asked at the last moment.
		fetch()
		w.publish(withDrain(s, "c-last", epA))
		h := w.tracker.cachedUntil(policy.WindowQuery{Endpoints: []string{epA}})
		if hold, closes := held[epA], h.until.Add(time.Duration(policy.WindowSlack)); always && !h.served[epA] && hold.After(w.now) && closes.Sub(hold) > 250*time.Millisecond {
			t.Fatalf("the window closes %v after the last resolver is through with it", closes.Sub(hold))
		}
	})
}

func TestClosedSinceWaitsForTheWindow(t *testing.T) {
	w := newTrackerFixture(t)
	expect := func(when string, want bool) {
		t.Helper()
		if _, closed := w.tracker.ClosedSince([]string{epA}); closed != want {
			t.Errorf("%s: closed is %v", when, closed)
		}
	}

	expect("before the first snapshot", false)
	w.publish(allUp())
	expect("while it is served", false)

	w.local.Down = map[string]bool{"web/a@tcp": true}
	w.publish(w.state)
	w.advance(30 * time.Second)
	expect("a TTL after an island verdict", false)
	w.advance(time.Second)
	expect("after the window", true)

	w.tracker.assumeAllServed(w.state, w.snap)
	expect("after a restart without the saved windows", false)
}
