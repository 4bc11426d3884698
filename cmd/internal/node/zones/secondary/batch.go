package secondary

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	entryBytes  = 96 << 10              // an entry is closed when it reaches this size
	stepBytes   = 200                   // roughly, without records
	batchPause  = 20 * time.Millisecond // after an entry, for each of its first pausedSteps
	pausedSteps = 15
)

// stepBatcher combines the steps of many zones into few log entries.
type stepBatcher struct {
	propose func(context.Context, change.Body) error
	queue   chan queuedStep
}

// queuedStep is a step that waits for a log entry, with the channel for its result.
type queuedStep struct {
	step change.Fetch
	done chan error
}

// write queues steps in order, and returns when all are applied or one fails.
func (b stepBatcher) write(ctx context.Context, steps ...change.Fetch) error {
	done := make(chan error, 1)
	for _, step := range steps {
		select {
		case b.queue <- queuedStep{step, done}:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := <-done; err != nil {
			return err
		}
	}

	return nil
}

// run commits batches until ctx ends.
func (b stepBatcher) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case first := <-b.queue:
			batch, full := b.collectBatch(first)
			b.commit(ctx, batch)
			if !full { // every entry costs each node a compilation, so let steps accumulate
				time.Sleep(batchPause * time.Duration(min(len(batch), pausedSteps)))
			}
		}
	}
}

// collectBatch returns q and the waiting steps that fit into the same entry. full is set if the entry reached
// entryBytes.
func (b stepBatcher) collectBatch(q queuedStep) (batch []queuedStep, full bool) {
	for size := 0; ; {
		batch = append(batch, q)
		size += stepBytes + len(q.step.Sets) + len(q.step.Problem)
		if size >= entryBytes {
			return batch, true
		}
		select {
		case q = <-b.queue:
		default:
			return batch, false
		}
	}
}

// commit proposes a batch and reports the result to its steps. It halves a rejected batch, so that one zone cannot hold
// back the others.
func (b stepBatcher) commit(ctx context.Context, batch []queuedStep) {
	var body change.RecordFetches
	for _, q := range batch {
		body.Fetches = append(body.Fetches, q.step)
	}

	err := b.propose(ctx, body)
	if half := len(batch) / 2; half > 0 && isRejection(err) {
		b.commit(ctx, batch[:half])
		b.commit(ctx, batch[half:])
		return
	}

	for _, q := range batch {
		q.done <- err
	}
}

// isRejection reports whether the cluster rejected a change, as opposed to failing to commit it.
func isRejection(err error) bool {
	kind := apierr.KindOf(err)
	return kind == apierr.Invalid || kind == apierr.Conflict || kind == apierr.Unsafe
}
