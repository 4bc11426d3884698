package policy

import (
	"testing"
	"time"
)

func TestDetectionTime(t *testing.T) {
	confirming := Monitor{Interval: Duration(12 * time.Second), Timeout: Duration(time.Second), Confirm: Duration(250 * time.Millisecond)}
	for _, c := range []struct {
		monitor  Monitor
		vantages int
		want     time.Duration
	}{
		{Monitor{}, 3, 35 * time.Second},
		{confirming, 1, 14250 * time.Millisecond},
		{confirming, 3, 6500 * time.Millisecond},
		{Monitor{Signal: &SignalCheck{}}, 3, 0},
	} {
		m := c.monitor.WithDefaults()
		if got := m.DetectionTime(c.vantages); got != Duration(c.want) {
			t.Errorf("confirm %v with %d vantages: %v, want %v", m.Confirm, c.vantages, got, c.want)
		}
	}
}

func TestValidateConfirm(t *testing.T) {
	for confirm, valid := range map[time.Duration]bool{0: true, time.Second: true, 10 * time.Second: true, -time.Second: false, time.Millisecond: false, 11 * time.Second: false} {
		c := Config{Monitors: []Monitor{{Name: "m", TCP: &TCPCheck{Port: 80}, Confirm: Duration(confirm)}}}
		if err := c.Validate(); (err == nil) != valid {
			t.Errorf("confirm %v: %v", confirm, err)
		}
		if level := c.Feature(); (level == FeatureFailover) != (confirm != 0) {
			t.Errorf("confirm %v needs feature level %d", confirm, level)
		}
	}
}
