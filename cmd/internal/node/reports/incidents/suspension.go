package incidents

import (
	"context"
	"sync"
	"time"
)

const (
	// suspendedAfter is how long the process must not have run to count as suspended, as in a paused virtual machine.
	suspendedAfter = 5 * time.Second
	// wakeTime is how long after a suspension a node may take to notice that it is behind.
	wakeTime = 3 * time.Second
)

// A suspension detects that the process was suspended. A node that wakes still serves an old state and believes itself
// up to date, so it must not record for a moment. The zero value detects nothing until its first tick.
type suspension struct {
	mu           sync.Mutex
	ticked, woke time.Time // when tick last ran, and when it last found a suspension
}

// tick notes that the process is running. It must be called every second by a task that does nothing else, so that slow
// work is not taken for a suspension.
func (s *suspension) tick(context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.isOverdue() {
		s.woke = time.Now()
	}
	s.ticked = time.Now()
}

// isOverdue reports whether the last tick is too long ago. The caller must hold s.mu.
func (s *suspension) isOverdue() bool {
	return !s.ticked.IsZero() && time.Since(s.ticked) > suspendedAfter
}

// isWaking reports whether a suspension has ended within wakeTime, even if tick has yet to notice.
func (s *suspension) isWaking() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isOverdue() || time.Since(s.woke) < wakeTime
}
