package leader

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// Term gives a duty access to the Raft log while this node is the leader.
type Term struct {
	Actor   string // names the leader in the audit log
	State   func() *policy.State
	Clock   func() int64 // returns the state's clock, in Unix nanoseconds
	Propose func(context.Context, change.Change) (policy.Outcome, error)
	Log     *slog.Logger
}

// TryCommit proposes a change and only logs a failure, since the duty's next run reaches the same conclusion.
func (t *Term) TryCommit(ctx context.Context, b change.Body) {
	if err := t.Commit(ctx, b); err != nil && ctx.Err() == nil {
		t.Log.Warn("a leader task failed; retrying", "kind", change.KindOf(b), "error", err)
	}
}

// Commit proposes a change with a timeout of five seconds. A rejection is returned as an error.
func (t *Term) Commit(ctx context.Context, b change.Body) error {
	return t.commitChange(ctx, change.Change{Actor: t.Actor, Body: b})
}

// commitChange is like Commit for a change with its envelope.
func (t *Term) commitChange(ctx context.Context, c change.Change) error {
	limit, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := t.Propose(limit, c)
	return err
}
