package transfers

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// maxStaleListed is the most services that one log entry names. Every node evaluates them while it applies the entry, and
// verdicts wait meanwhile.
const maxStaleListed = 500

// RaiseSerials raises zones' serials until ctx is done, so that failovers, drains and renewed signatures reach
// secondaries. It writes at most one entry a tick, and calls yield before it looks for stale services. Only the leader
// runs it.
func RaiseSerials(ctx context.Context, term *leader.Term, signingTime func() time.Time, yield func(context.Context)) {
	var stale staleQueue
	var renewed int64
	_ = timing.Every(ctx, leader.VerdictSlot, func() {
		if len(stale.services) == 0 {
			yield(ctx)
		}

		s, now := term.State(), signingTime().Unix()
		raise := change.RaiseSerials{Services: stale.next(s)}
		if now != renewed && len(edition.DueForRenewal(s, now)) > 0 {
			raise.SignAt = now
		}

		renewed = now
		if len(raise.Services) == 0 && raise.SignAt == 0 {
			return
		}

		if err := term.Commit(ctx, raise); err == nil {
			stale.done(len(raise.Services))
		} else if ctx.Err() == nil {
			term.Log.Warn("a leader task failed; retrying", "kind", change.KindOf(raise), "error", err)
		}
	})
}

// A staleQueue holds the services whose records for secondaries must be refreshed, oldest first.
type staleQueue struct {
	services []string
	queued   map[string]bool
	checked  *policy.State
}

// next adds the services that have become stale in s, and returns the first maxStaleListed of all, sorted.
func (q *staleQueue) next(s *policy.State) []string {
	if q.queued == nil {
		q.queued = map[string]bool{}
	}

	if s != q.checked {
		for _, id := range edition.StaleServices(q.checked, s) {
			if !q.queued[id] {
				q.queued[id] = true
				q.services = append(q.services, id)
			}
		}
		q.checked = s
	}

	return slices.Sorted(slices.Values(q.services[:min(len(q.services), maxStaleListed)]))
}

// done removes the first n services.
func (q *staleQueue) done(n int) {
	for _, id := range q.services[:n] {
		delete(q.queued, id)
	}
	q.services = q.services[n:]
}
