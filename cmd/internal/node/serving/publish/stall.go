package publish

import (
	"fmt"
	"sync/atomic"
	"time"
)

// A stage is a step of publishing, which handles one state at a time. The zero value is idle.
type stage struct{ current atomic.Pointer[activity] }

// An activity is a stage's work on the state at an index.
type activity struct {
	format string // describes the work, given the index
	index  uint64
	since  time.Time
}

// begin records that the stage is at work, and returns the function that makes it idle again.
func (s *stage) begin(format string, index uint64) (end func()) {
	s.current.Store(&activity{format, index, time.Now()})
	return func() { s.current.Store(nil) }
}

// Stalled returns an error that names the cause if a step of publishing has lasted for longer than limit. It never blocks.
func (p *Publisher) Stalled(limit time.Duration) error {
	for _, s := range []*stage{&p.compiling, &p.retiring, &p.evaluating} {
		if a := s.current.Load(); a != nil && time.Since(a.since) > limit {
			return fmt.Errorf("it has been %s for %v", fmt.Sprintf(a.format, a.index), time.Since(a.since).Round(time.Second))
		}
	}
	return nil
}
