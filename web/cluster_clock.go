package web

import "time"

// stateClock returns the time by the cluster's clock, which dates everything in the state. The state's own reading is not
// enough, because it stops while nothing is written.
func (s *server) stateClock() int64 {
	now := s.cfg.Now()
	if s.cfg.ClockAhead != nil {
		now = now.Add(-s.cfg.ClockAhead())
	}
	return max(s.cfg.Node.State().Clock, now.UnixNano())
}

// stateTime is like stateClock, but returns a [time.Time].
func (s *server) stateTime() time.Time { return time.Unix(0, s.stateClock()) }
