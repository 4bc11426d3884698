package window

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// A node's reply stays valid after it becomes unreachable, provided that it had published the change.
func TestCachedReplyOfUnreachableNode(t *testing.T) {
	var k replyCache
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	q := policy.WindowQuery{Index: 17, Endpoints: []string{epA}}
	results := policy.NodeWindow{ID: "m1", Reachable: true, PublishedAt: now, JournalledAt: now, ClosesAt: now.Add(31 * time.Second)}

	lost := policy.NodeWindow{ID: "m1", Error: "no answer"}
	if got := k.merge(q, []policy.NodeWindow{lost}); got[0].Done() {
		t.Errorf("merge() of a node that never replied = %+v, want it not done", got)
	}

	k.merge(q, []policy.NodeWindow{results})
	for range 2 {
		if got := k.merge(q, []policy.NodeWindow{lost}); !got[0].Done() || got[0].Reachable || !got[0].ClosesAt.Equal(results.ClosesAt) || got[0].Error != "no answer" {
			t.Errorf("merge() of a lost node = %+v, want its cached window, marked unreachable with the error", got)
		}
	}

	if got := k.merge(policy.WindowQuery{Index: 18, Endpoints: []string{epA}}, []policy.NodeWindow{lost}); got[0].Done() {
		t.Errorf("of another change: %+v", got)
	}

	for i := range 2 * maxCachedWindows {
		k.merge(policy.WindowQuery{Index: uint64(i + 100)}, nil)
	}

	if len(k.byQuery) > maxCachedWindows || len(k.order) > maxCachedWindows {
		t.Errorf("%d are remembered", len(k.byQuery))
	}
}

// Replies hold ages, which the asking node converts with its own clock.
func TestWindowRepliesHoldAges(t *testing.T) {
	ms := func(n int) *time.Duration {
		d := time.Duration(n) * time.Millisecond
		return &d
	}
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	reply := Reply{Published: ms(1000), Journalled: ms(900), Applied: ms(1100), Last: ms(1001), TTL: 30, ToGo: ms(30_000)}

	w := reply.atTime(now)
	if !w.PublishedAt.Equal(now.Add(-time.Second)) || !w.JournalledAt.Equal(now.Add(-900*time.Millisecond)) || !w.AppliedAt.Equal(now.Add(-1100*time.Millisecond)) ||
		!w.LastAnswer.Equal(now.Add(-1001*time.Millisecond)) || !w.ClosesAt.Equal(now.Add(30*time.Second)) || !w.Reachable || w.MaxTTL != 30 {
		t.Errorf("atTime(%v) = %+v, want it reachable with TTL 30, and the ages of the reply as times", now, w)
	}
	if w := (&Reply{Error: "not yet"}).atTime(now); !w.PublishedAt.IsZero() || !w.ClosesAt.IsZero() || !w.Reachable {
		t.Errorf("atTime() of a reply with an error = %+v, want it reachable, neither published nor closing", w)
	}
}
