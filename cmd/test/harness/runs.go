package harness

import (
	"os"
	"slices"
	"strconv"
	"testing"
	"time"
)

// E2ERuns returns how often to repeat each scenario: once in either tier, and 30 times in `make e2e`.
func E2ERuns() int {
	if n, err := strconv.Atoi(os.Getenv("MERIDIAN_E2E_RUNS")); err == nil && n > 0 {
		return n
	}
	return 1
}

// LogPercentiles sorts the measurements and logs their percentiles. It asserts nothing.
func LogPercentiles(t *testing.T, what string, list []time.Duration) {
	slices.Sort(list)
	at := func(p float64) time.Duration {
		return list[min(len(list)-1, int(p*float64(len(list))))].Round(time.Millisecond)
	}
	t.Logf("%s: p50 %v, p90 %v, p99 %v, max %v (n=%d)", what, at(.5), at(.9), at(.99), list[len(list)-1].Round(time.Millisecond), len(list))
}
