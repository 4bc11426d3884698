package membership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// The test checks when a starting node begins to serve, and when it has caught up.
func TestCatchUp(t *testing.T) {
	type others map[string]func(since time.Duration) uint64 // each peer's index; 0 refuses the call, and silent never answers
	const never, silent = time.Duration(-1), ^uint64(0)
	at := func(index uint64) func(time.Duration) uint64 { return func(time.Duration) uint64 { return index } }

	eachSecond := func(since time.Duration) uint64 { return 5 + uint64(since/time.Second) }

	until := func(end time.Duration, index, after uint64) func(time.Duration) uint64 {
		return func(since time.Duration) uint64 {
			if since < end {
				return index
			}
			return after
		}
	}

	for _, c := range []struct {
		what     string
		kept     bool
		led      bool
		others   others
		own      func(time.Duration) uint64
		answers  time.Duration
		complete time.Duration
	}{
		{"the only node", true, false, nil, at(5), 0, 0},
		{"alone", true, false, others{"a": at(0), "b": at(0)}, at(5), serveStoredAfter, never},
		{"alone, and the others are silent", true, false, others{"a": at(silent), "b": at(silent)}, at(5), serveStoredAfter, never},
		{"as far as the others", true, true, others{"a": at(5), "b": at(4)}, at(5), 0, 0},
		{"one of two is silent", true, true, others{"a": at(silent), "b": at(5)}, at(5), 0, 0},
		{"two of four are silent", true, true, others{"a": at(silent), "b": at(5), "c": at(5), "d": at(silent)}, at(5), 0, 0},
		{"three of four are silent", true, true, others{"a": at(silent), "b": at(5), "c": at(silent), "d": at(silent)}, at(5), serveStoredAfter, serveStoredAfter},
		{"a little behind", true, true, others{"a": at(9), "b": at(9)}, until(300*time.Millisecond, 5, 9), 300 * time.Millisecond, 300 * time.Millisecond},
		{"far behind", true, true, others{"a": at(9), "b": at(9)}, until(25*time.Second, 5, 9), serveStaleAfter, 25 * time.Second},
		{"far behind, and advancing", true, true, others{"a": at(25), "b": at(25)}, eachSecond, 20 * time.Second, 20 * time.Second},
		{"very far behind, and advancing", true, true, others{"a": at(305), "b": at(305)}, eachSecond, serveAnywayAfter, 300 * time.Second},
		{"behind during an election", true, false, others{"a": at(9), "b": at(0)}, until(3*time.Second, 5, 9), 3 * time.Second, 3 * time.Second},
		{"behind, and three of four are silent", true, false, others{"a": at(silent), "b": at(9), "c": at(silent), "d": at(silent)}, at(5), serveStaleAfter, never},
		{"behind, and the others start a little later", true, false, others{"a": until(500*time.Millisecond, 0, 9), "b": at(0)}, until(8*time.Second, 5, 9), 8 * time.Second, 8 * time.Second},
		{"who was ahead is killed", true, false, others{"a": until(500*time.Millisecond, 9, 0), "b": at(0)}, at(5), 3 * time.Second, never},
		{"who was ahead freezes", true, false, others{"a": until(500*time.Millisecond, 9, silent), "b": at(0)}, at(5), 3 * time.Second, never},
		{"advancing, while its calls stall", true, true, others{"a": until(500*time.Millisecond, 25, silent)}, eachSecond, 20 * time.Second, 20 * time.Second},
		{"who was ahead is gone", true, true, others{"a": until(500*time.Millisecond, 100, 9)}, at(9), 3 * time.Second, stuckAfter},
		{"new", false, true, others{"a": at(9000)}, func(d time.Duration) uint64 { return uint64(d / time.Millisecond) }, 9 * time.Second, 9 * time.Second},
		{"new, and much is written", false, true, others{"a": func(d time.Duration) uint64 { return 9000 + uint64(d/(2*time.Millisecond)) }},
			func(d time.Duration) uint64 { return uint64(d / time.Millisecond) }, 17400 * time.Millisecond, 17400 * time.Millisecond},
		{"new and slower than what is written", false, true, others{"a": func(d time.Duration) uint64 { return 1000 + uint64(d/time.Millisecond) }},
			func(d time.Duration) uint64 { return uint64(d / (2 * time.Millisecond)) }, 6 * time.Second, 6 * time.Second},
		{"new, and only a minority answers at first", false, true, others{"a": at(5), "b": until(time.Second, 0, 9), "c": until(time.Second, 0, 9)},
			func(d time.Duration) uint64 { return uint64(d / (200 * time.Millisecond)) }, 1800 * time.Millisecond, 1800 * time.Millisecond},
		{"new, and two of four are silent", false, true, others{"a": at(silent), "b": at(5), "c": at(5), "d": at(silent)}, until(time.Millisecond, 0, 5), 2 * serveStoredAfter, 2 * serveStoredAfter},
		{"new and alone", false, false, others{"a": at(0)}, at(5), never, never},
		{"new, and it reaches nobody", false, true, others{"a": at(0)}, at(5), serveStaleAfter, serveStaleAfter},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			complete := never
			var first atomic.Int64 // also set from timers
			first.Store(int64(never))
			begins := func() { first.CompareAndSwap(int64(never), int64(time.Since(began))) }

			var addrs []string
			for a := range c.others {
				addrs = append(addrs, a)
			}

			a := CatchUp{
				HasStoredState: c.kept, PeerAddrs: func() []string { return addrs }, HasLeader: func() bool { return c.led }, StartServing: begins,
				FetchProgress: func(ctx context.Context, addr string) (Progress, error) {
					index := c.others[addr](time.Since(began))
					switch index {
					case 0:
						return Progress{}, errors.New("refused")
					case silent:
						<-ctx.Done()
						return Progress{}, ctx.Err()
					}

					return Progress{At: policy.Position{Epoch: 1, Index: index}}, nil
				},
				Position: func() policy.Position { return policy.Position{Epoch: 1, Index: c.own(time.Since(began))} },
				Finish: func() {
					begins()
					complete = time.Since(began)
				},
				Finished: func() bool { return complete != never },
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()

			a.Run(ctx)
			answers := time.Duration(first.Load())
			near := func(got, want time.Duration) bool { return got >= want && got <= want+want/10+2*progressPoll }
			if !near(answers, c.answers) || !near(complete, c.complete) || (answers == never) != (c.answers == never) || (complete == never) != (c.complete == never) {
				t.Errorf("%s: it answers after %v and has all after %v; want %v and %v", c.what, formatDelay(answers), formatDelay(complete), formatDelay(c.answers), formatDelay(c.complete))
			}
		})
	}
}

func formatDelay(d time.Duration) string {
	if d < 0 {
		return "never"
	}
	return fmt.Sprint(d)
}

// A node that took its own reply for another's would conclude that it has missed nothing.
func TestStartingNodeIgnoresItsOwnReply(t *testing.T) {
	for id, counts := range map[string]bool{"self": false, "": false, "other": true} {
		m := &Manager{ID: new(ID), State: policy.NewState}
		m.ID.Set("self")
		m.Peers = &rpc.Client{Exchange: func(_ context.Context, _, _ string, _, out any) error {
			out.(*rpc.StatusReply).MemberStatus = policy.MemberStatus{ID: id, Applied: 50}
			return nil
		}}

		if _, err := m.fetchProgress(t.Context(), "127.0.0.1:7000"); (err == nil) != counts {
			t.Errorf("the reply of %q counts: %v, want %v (%v)", id, err == nil, counts, err)
		}
	}
}
