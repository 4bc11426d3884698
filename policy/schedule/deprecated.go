package schedule

import "time"

// This file keeps released names that have since been renamed.

// Deprecated: Use [Drill.AddJitter].
func (d Drill) After(plan string, instant time.Time) time.Time {
	return d.AddJitter(plan, instant)
}

// Deprecated: Use [Window.Contains].
func (w Window) Holds(at time.Time) bool { return w.Contains(at) }
