package incidents

import (
	"context"
	"sync"
	"time"
)

const (
	// suspendedAfter is how long the process must not have run to count as suspended, as in a paused virtual machine.
	suspendedAfter = 5 * time.Second
	// wakeTime is how long a node may then take to notice that it is behind.
	wakeTime = 3 * time.Second
)

// A suspension detects that the process was suspended. The zero value detects nothing until its first tick.
type suspension struct {
	mu           sync.Mutex
	ticked, woke time.Time
}

// tick must be called every second, by a task that does nothing else.
func (s *suspension) tick(context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.isOverdue() {
		s.woke = time.Now()
	}
	s.ticked = time.Now()
}

func (s *suspension) isOverdue() bool {
	return !s.ticked.IsZero() && time.Since(s.ticked) > suspendedAfter
}

// isWaking reports whether a suspension has just ended.
func (s *suspension) isWaking() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isOverdue() || time.Since(s.woke) < wakeTime
}
