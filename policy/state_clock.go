package policy

import "time"

// ClockAt returns the reading of the cluster's clock at a time of a node's wall clock, which is ahead of it by the given
// amount. s.Clock alone does not tell, because it stands still while nothing is written. The result is never before it.
func (s *State) ClockAt(wall time.Time, ahead time.Duration) int64 {
	return max(s.Clock, wall.Add(-ahead).UnixNano())
}
