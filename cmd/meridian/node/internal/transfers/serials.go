package transfers

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/leader"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// maxStaleListed is the most services that one log entry names. With more, it tells nodes to check all services.
const maxStaleListed = 500

// RaiseSerials raises zones' serials until ctx is done, so that failovers, drains and renewed signatures reach
// secondaries. It writes at most one entry a tick. Only the leader runs it.
func RaiseSerials(ctx context.Context, term *leader.Term, signingTime func() time.Time) {
	var checked *policy.State
	var renewed int64
	_ = timing.Every(ctx, leader.VerdictSlot, func() {
		s, now := term.State(), signingTime().Unix()
		var raise change.RaiseSerials
		if s != checked {
			raise.Services = edition.StaleServices(checked, s)
		}
		if len(raise.Services) > maxStaleListed {
			raise = change.RaiseSerials{All: true}
		}
		if now != renewed && len(edition.DueForRenewal(s, now)) > 0 {
			raise.SignAt = now
		}

		checked, renewed = s, now
		if len(raise.Services) == 0 && !raise.All && raise.SignAt == 0 {
			return
		}
		if err := term.Commit(ctx, raise); err != nil && ctx.Err() == nil {
			term.Log.Warn("a leader task failed; retrying", "kind", change.KindOf(raise), "error", err)
			checked = nil
		}
	})
}
