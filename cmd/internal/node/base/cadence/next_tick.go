// Package cadence aligns periodic tasks so that they run at the same moments. A node has dozens of them, and waking the
// process costs more than most of them do. The package knows nothing of the tasks themselves; start at [Next].
package cadence

import "time"

// Next returns how long to wait for a task's next run, at most its interval. Waits for intervals up to a second end on
// a wall-clock multiple of the interval, and longer ones on a whole second. Setting the clock at worst shortens one
// wait.
func Next(interval time.Duration) time.Duration {
	return interval - time.Duration(time.Now().UnixNano())%min(interval, time.Second)
}
