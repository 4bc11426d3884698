package units

import "time"

// Nanos is like t.UnixNano, but returns 0 for the zero time.
func Nanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}
