package feed

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Limits and defaults of latency and load measurements.
const (
	MaxLatencies      = 100_000 // subjects in State
	MaxLatencyRegions = 64      // per subject
	MaxLoads          = 10_000  // targets in State
	MaxRTTMillis      = 60_000  // milliseconds of a round trip
	MaxLoad           = 1e15    // keeps a float64 exact for whole numbers

	DefaultLatencyAge = units.Duration(24 * time.Hour)
	DefaultLoadAge    = units.Duration(time.Minute)
	MinMeasuredAge    = units.Duration(time.Second)
	MaxLatencyAge     = units.Duration(30 * 24 * time.Hour)
	MaxLoadAge        = units.Duration(24 * time.Hour)
)
