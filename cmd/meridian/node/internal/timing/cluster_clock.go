package timing

import "time"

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

// Now returns the current time, in the form that the state uses.
func (c ClusterClock) Now() int64 { return time.Now().Add(-c.Lag()).UnixNano() }

// Until returns how long it is until a time of the cluster's clock.
func (c ClusterClock) Until(at int64) time.Duration { return time.Duration(at - c.Now()) }
