package freshness

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// situation is what node m1 finds around it.
type situation struct {
	leader                     string
	committed, applied, served uint64
	stopped                    bool
	noCallsOut, noCallsIn      bool
}

func (s *situation) call(_ context.Context, _, _ string, _, out any) error {
	switch {
	case s.noCallsOut:
		return errors.New("blocked")
	case s.leader == "m2":
		out.(*Progress).Committed.Index = s.committed
	}
	return nil
}

// run lets a minute of virtual time pass.
func (s *situation) run(ctx context.Context, tracker *Tracker) {
	for range 60 {
		time.Sleep(Interval)
		tracker.Poll(ctx)
		synctest.Wait()
		if !s.noCallsIn {
			tracker.Exchange("m2", Progress{policy.Position{Index: s.committed}})
		}
	}
}

func TestTracker(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*situation)
		cause  string // "" if the node is up to date
	}{
		"an idle follower":        {func(*situation) {}, ""},
		"a leader":                {func(s *situation) { s.leader = "m1" }, ""},
		"only the leader calls":   {func(s *situation) { s.noCallsOut = true }, ""},
		"only the follower calls": {func(s *situation) { s.noCallsIn = true }, ""},
		"entries are late":        {func(s *situation) { s.committed++ }, "still receiving"},
		"only heartbeats arrive":  {func(s *situation) { s.noCallsOut, s.noCallsIn = true, true }, "does not confirm"},
		"not published":           {func(s *situation) { s.leader, s.applied = "m1", 6 }, "into answers"},
		"a leader has stopped":    {func(s *situation) { s.leader, s.stopped = "m1", true }, "stopped applying"},
	} {
		synctest.Test(t, func(t *testing.T) {
			healthy := situation{leader: "m2", committed: 5, applied: 5, served: 5}
			s := healthy
			tracker := NewTracker(Deps{
				Grace: time.Second, Log: slog.New(slog.DiscardHandler),
				Peers:      &rpc.Client{Self: func() string { return "m1" }, Exchange: s.call},
				Others:     func() []policy.Member { return []policy.Member{{ID: "m2"}} },
				Leader:     func() string { return s.leader },
				Leaderless: func() time.Duration { return 0 },
				Stopped:    func() bool { return s.stopped },
				Applied:    func() policy.Position { return policy.Position{Index: s.applied} },
				Served:     func() policy.Position { return policy.Position{Index: s.served} },
			})
			if tracker.Lag().For == 0 {
				t.Errorf("%s: up to date before any confirmation", name)
			}

			s.run(t.Context(), tracker)
			c.change(&s)
			s.run(t.Context(), tracker)

			var want time.Duration
			if c.cause != "" {
				want = time.Minute
			}
			if got, cause := tracker.Behind(), tracker.Explain(); got != want || !strings.Contains(cause, c.cause) {
				t.Errorf("%s: behind for %v (%s), want %v (%s)", name, got, cause, want, c.cause)
			}

			s = healthy
			s.run(t.Context(), tracker)
			if lag := tracker.Lag(); lag != (Lag{}) {
				t.Errorf("%s: still behind after the repair: %+v", name, lag)
			}
		})
	}
}
