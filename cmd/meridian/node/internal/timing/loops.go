package timing

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/cadence"
)

// Every calls do once per interval until ctx is done, aligned with the process's other periodic tasks. The first call
// comes within one interval. It always returns nil.
func Every(ctx context.Context, interval time.Duration, do func()) error {
	tick := time.NewTimer(cadence.Next(interval))
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		tick.Reset(cadence.Next(interval))
		do()
	}
}

// Sleep waits for d, or until ctx is done.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// Wake signals a channel with a buffer of one, without blocking.
func Wake(wakeup chan struct{}) {
	select {
	case wakeup <- struct{}{}:
	default: // already signalled
	}
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
