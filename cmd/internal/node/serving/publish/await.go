package publish

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
)

// AwaitState waits until LatestState has reached index, for [rpc.ConfirmTimeout] at most. Another goroutine copies
// states from the Raft store, so LatestState can lag a proposal that has returned.
func (p *Publisher) AwaitState(ctx context.Context, index uint64) {
	ctx, cancel := context.WithTimeout(ctx, rpc.ConfirmTimeout)
	defer cancel()

	for moved := p.StateChanged(); p.LatestState().Index < index; moved = p.StateChanged() {
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// AwaitConfig waits while the first or a new configuration is being compiled, unless that fails or has taken longer
// than limit. A draft can then reuse its tables of client networks, which take tens of megabytes each to build.
func (p *Publisher) AwaitConfig(limit time.Duration) {
	served, latest := p.Snapshot(), p.LatestState()
	_, _, failed := p.Position()
	if latest.Index == 0 || failed != nil || (served != nil && served.State.ConfigRevision >= latest.ConfigRevision) {
		return
	}

	if p.Stalled(limit) != nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	_, _ = p.Wait(ctx, latest.Index) // otherwise the draft builds its own
}
