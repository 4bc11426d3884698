package limits

import (
	"context"
	"sync"
	"time"
)

const (
	// MemoryWait is the longest time for which a request waits for memory.
	MemoryWait = 20 * time.Second

	// refusalTime is the time within which concurrent oversized requests should all be refused.
	refusalTime = 4 * time.Second
)

// Waiters holds the plans and the large bodies that wait for memory.
type Waiters struct {
	mu  sync.Mutex
	all map[*waiter]bool
}

// waiter holds a waiting request's time of arrival, and the function that cancels it.
type waiter struct {
	arrived time.Time
	cancel  context.CancelFunc
}

// Join returns a context that ends when a request should stop waiting. The caller must call leave.
func (w *Waiters) Join(ctx context.Context, arrived time.Time) (_ context.Context, leave func()) {
	ctx, cancel := context.WithTimeout(ctx, MemoryWait)
	r := &waiter{arrived, cancel}

	w.mu.Lock()
	defer w.mu.Unlock()

	if w.all == nil {
		w.all = map[*waiter]bool{}
	}

	w.all[r] = true
	return ctx, func() {
		cancel()
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.all, r)
	}
}

// Shed is called when a large request has been refused after working for a time. The waiting ones may be like it, so it
// ends the wait of those that might then not be refused within refusalTime.
func (w *Waiters) Shed(worked time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for r := range w.all {
		if time.Since(r.arrived)+worked*time.Duration(len(w.all)) > refusalTime {
			r.cancel()
		}
	}
}
