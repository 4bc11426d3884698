package rpc

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestClockDifference(t *testing.T) {
	began := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, c := range map[string]struct {
		took, at    time.Duration // at is the other clock's reading, relative to the start of the call
		ahead, open time.Duration
		off         bool
	}{
		"the same clock, read in the middle": {took: 80 * time.Millisecond, at: 40 * time.Millisecond, open: 40 * time.Millisecond},
		"behind":                             {took: 80 * time.Millisecond, at: -2 * time.Second, ahead: -2040 * time.Millisecond, open: 40 * time.Millisecond, off: true},
		"ahead, and it may be the line":      {took: time.Second, at: 1400 * time.Millisecond, ahead: 900 * time.Millisecond, open: 500 * time.Millisecond},
		"ahead, whatever the line":           {took: time.Second, at: 1501 * time.Millisecond, ahead: 1001 * time.Millisecond, open: 500 * time.Millisecond, off: true},
	} {
		want := policy.ClockDifference{Difference: units.Duration(c.ahead), Uncertainty: units.Duration(c.open), Off: c.off}
		if got := ClockDifference(began, c.took, began.Add(c.at)); *got != want {
			t.Errorf("%s: %+v, want %+v", name, *got, want)
		}
	}
}
