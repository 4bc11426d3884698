package web

import "time"

// stateClock returns the time by the cluster's clock, which dates everything in the state.
func (s *server) stateClock() int64 {
	var ahead time.Duration
	if s.cfg.ClockAhead != nil {
		ahead = s.cfg.ClockAhead()
	}
	return s.cfg.Node.State().ClockAt(s.cfg.Now(), ahead)
}

// stateTime is like stateClock, but returns a [time.Time].
func (s *server) stateTime() time.Time { return time.Unix(0, s.stateClock()) }
