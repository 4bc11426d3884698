package dnsserver

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
)

// viewTracker hands the current view to workers, and detects when they have all left earlier views.
//
// Each worker has a slot that holds the view it is using, like a hazard pointer. To enter, it stores the view in its
// slot and then checks that the view is still current. A publisher that swaps the view and then reads the slots
// therefore misses no worker. Workers take no lock. They signal on leaving only while a publisher is waiting
// (draining).
type viewTracker struct {
	current   atomic.Pointer[answer.View]
	draining  atomic.Bool
	published atomic.Int64 // when current was published, in nanoseconds since epoch
	epoch     time.Time    // origin of monotonic timestamps

	wake  chan struct{}
	ready chan struct{} // closed by the first publication

	mu      sync.Mutex
	slots   map[*viewSlot]struct{}
	waiters []drainWaiter
}

// viewSlot holds the view that one worker is using. It fills a cache line, to avoid false sharing.
type viewSlot struct {
	using atomic.Pointer[answer.View]
	_     [56]byte
}

// drainWaiter waits for all workers to leave the views before a position.
type drainWaiter struct {
	before policy.Position
	left   chan struct{}
}

func (vs *viewTracker) init() {
	vs.epoch = time.Now()
	vs.wake = make(chan struct{}, 1)
	vs.ready = make(chan struct{})
	vs.slots = map[*viewSlot]struct{}{}
}

// publish implements [Server.Publish].
func (vs *viewTracker) publish(v *answer.View) (<-chan struct{}, bool) {
	vs.mu.Lock()
	defer vs.mu.Unlock()

	old := vs.current.Load()
	if old != nil && !old.Position().Before(v.Position()) {
		return nil, false
	}

	vs.current.Store(v)
	vs.published.Store(int64(time.Since(vs.epoch)))
	if old == nil {
		close(vs.ready)
	}

	d := drainWaiter{before: v.Position(), left: make(chan struct{})}
	vs.waiters = append(vs.waiters, d)
	if len(vs.waiters) == 1 {
		vs.draining.Store(true) // set before reading the slots; workers clear their slot before reading this
		if !vs.releaseWaiters() {
			go vs.watchDrain()
		}
	}
	return d.left, true
}

// watchDrain releases waiters as workers leave old views, and returns when none remain.
func (vs *viewTracker) watchDrain() {
	for range vs.wake {
		vs.mu.Lock()
		done := vs.releaseWaiters()
		vs.mu.Unlock()
		if done {
			return
		}
	}
}

// releaseWaiters releases the waiters whose earlier views are no longer in use, and reports whether none remain. The
// caller must hold vs.mu.
func (vs *viewTracker) releaseWaiters() bool {
	var oldest *answer.View
	for s := range vs.slots {
		if v := s.using.Load(); v != nil && (oldest == nil || v.Position().Before(oldest.Position())) {
			oldest = v
		}
	}

	vs.waiters = slices.DeleteFunc(vs.waiters, func(d drainWaiter) bool {
		over := oldest == nil || !oldest.Position().Before(d.before)
		if over {
			close(d.left)
		}
		return over
	})
	if len(vs.waiters) > 0 {
		return false
	}

	vs.draining.Store(false)
	return true
}

// register returns a new slot for a worker.
func (vs *viewTracker) register() *viewSlot {
	s := new(viewSlot)
	vs.mu.Lock()
	vs.slots[s] = struct{}{}
	vs.mu.Unlock()
	return s
}

// unregister removes the slot of a worker that has ended.
func (vs *viewTracker) unregister(s *viewSlot) {
	vs.leave(s)
	vs.mu.Lock()
	delete(vs.slots, s)
	vs.mu.Unlock()
}

// enter returns the current view, and marks it as in use until leave is called.
func (vs *viewTracker) enter(s *viewSlot) *answer.View {
	for {
		v := vs.current.Load()
		s.using.Store(v)
		if vs.current.Load() == v {
			return v
		}
	}
}

// age returns the time since the current view was published.
func (vs *viewTracker) age() time.Duration {
	return time.Since(vs.epoch) - time.Duration(vs.published.Load())
}

// leave marks the slot's view as no longer in use. Call it only after all responses from that view have been sent.
func (vs *viewTracker) leave(s *viewSlot) {
	s.using.Store(nil)
	if vs.draining.Load() {
		select {
		case vs.wake <- struct{}{}:
		default: // a wakeup is already pending
		}
	}
}
