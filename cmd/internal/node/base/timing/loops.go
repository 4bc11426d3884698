package timing

import (
	"context"
	"sync"
	"time"
)

// Every calls do once per interval until ctx is done, aligned with the process's other periodic tasks. The first call
// comes within one interval. It always returns nil.
func Every(ctx context.Context, interval time.Duration, do func()) error {
	tick := time.NewTimer(NextTick(interval))
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		tick.Reset(NextTick(interval))
		do()
	}
}

// A Step is one periodic task. Loops are lists of steps, so that a simulation can run the same list on its own clock.
type Step struct {
	Interval time.Duration
	Do       func(context.Context)
}

// RunSteps repeats the steps until ctx is done. Each has its own goroutine, so a slow step delays no other.
func RunSteps(ctx context.Context, steps []Step) {
	var loops sync.WaitGroup
	for _, s := range steps {
		loops.Go(func() { _ = Every(ctx, s.Interval, func() { s.Do(ctx) }) })
	}
	loops.Wait()
}

// Sleep waits for d, and returns false if ctx is done first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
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
