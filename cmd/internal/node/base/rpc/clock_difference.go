package rpc

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// MaxClockDifference is the clock difference that causes a warning. A synchronized machine is well within it, and a
// round trip around the world does not hide it. Beyond it, events of two nodes appear out of order even when shown
// to the second.
const MaxClockDifference = 500 * time.Millisecond

// ClockDifference estimates how far another member's clock is ahead, given that it read at during a call with the given
// start and duration. It assumes the middle of the call, so the error is at most half the duration.
func ClockDifference(began time.Time, took time.Duration, at time.Time) *policy.ClockDifference {
	ahead := at.Sub(began.Add(took / 2).Round(0)) // Round strips the monotonic reading
	return &policy.ClockDifference{
		Difference: units.Duration(ahead), Uncertainty: units.Duration(took / 2), Off: ahead.Abs()-took/2 > MaxClockDifference,
	}
}
