package timing

import "time"

// NextTick returns how long to wait for a task's next run, at most its interval. It aligns periodic tasks, because a node
// has dozens, and waking the process costs more than most of them do.
//
// Waits for intervals up to a second end on a wall-clock multiple of the interval, and longer ones on a whole second.
// Setting the clock at worst shortens one wait.
func NextTick(interval time.Duration) time.Duration {
	return interval - time.Duration(time.Now().UnixNano())%min(interval, time.Second)
}
