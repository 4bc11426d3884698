package timing

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// A ClusterClock tells the time by the cluster's clock, which dates everything in the state. That clock can be hours from
// the wall clock, and the state's own reading of it stops while nothing is written. The zero value follows the wall clock.
type ClusterClock struct {
	// WallAhead returns how far the wall clock is ahead, or 0 if that is not known.
	WallAhead func() time.Duration
}

// Lag returns how far the clock is behind the wall clock.
func (c ClusterClock) Lag() time.Duration {
	if c.WallAhead == nil {
		return 0
	}
	return c.WallAhead()
}

// Now returns the current time, in the form that the state uses. It is never before the last change of s.
func (c ClusterClock) Now(s *policy.State) int64 { return c.At(s, time.Now()) }

// At is like Now for a given time of the wall clock.
func (c ClusterClock) At(s *policy.State, wall time.Time) int64 { return s.ClockAt(wall, c.Lag()) }

// Wall returns the time of the wall clock at a time of the cluster's clock.
func (c ClusterClock) Wall(at int64) time.Time { return time.Unix(0, at).Add(c.Lag()) }
