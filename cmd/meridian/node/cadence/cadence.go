// Package cadence makes periodic tasks run at the same moments. A node has dozens of them, and waking the process
// costs more than most of them do.
package cadence

import "time"

// Next is how long to wait for the next run of a task, at most its interval. Intervals up to a second end on their
// multiples by the wall clock, and longer ones on a whole second. Setting that clock shortens one wait at worst.
func Next(interval time.Duration) time.Duration {
	return interval - time.Duration(time.Now().UnixNano())%min(interval, time.Second)
}
