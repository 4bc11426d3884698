package monitor

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestDetectionTime(t *testing.T) {
	confirming := Monitor{Interval: units.Duration(12 * time.Second), Timeout: units.Duration(time.Second), Confirm: units.Duration(250 * time.Millisecond)}
	for _, c := range []struct {
		monitor  Monitor
		vantages int
		want     time.Duration
	}{
		{Monitor{}, 1, 21 * time.Second},
		{Monitor{ConfirmOff: true}, 3, 35 * time.Second},
		{confirming, 1, 14250 * time.Millisecond},
		{confirming, 3, 6500 * time.Millisecond},
		{Monitor{Signal: &SignalCheck{}}, 3, 0},
	} {
		m := c.monitor.WithDefaults()
		if got := m.DetectionTime(c.vantages); got != units.Duration(c.want) {
			t.Errorf("confirm %v with %d vantages: %v, want %v", m.Confirm, c.vantages, got, c.want)
		}
	}
}
