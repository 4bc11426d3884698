package leader

import (
	"context"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/writes/shed"
)

// RunShedding adjusts what overloaded pools and regions shed until ctx is done. It runs apart from [Duties], because a
// step may evaluate many services, and verdicts must not wait for that.
func RunShedding(ctx context.Context, t *Term, published func() *snapshot.Snapshot) {
	_ = timing.Every(ctx, SlowTick, func() {
		if b, ok := shed.Step(t.State(), published(), t.Clock()); ok {
			t.TryCommit(ctx, b)
		}
	})
}
