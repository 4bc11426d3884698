package dnssec

import (
	"testing"
	"time"
)

func TestAgreedClock(t *testing.T) {
	const h = time.Hour
	for name, c := range map[string]struct {
		clocks      []time.Duration
		known, want time.Duration
	}{
		"this node is wrong":        {[]time.Duration{0, h, h}, 0, h},
		"a peer is wrong":           {[]time.Duration{0, h, 0}, h, 0},
		"one of two has jumped":     {[]time.Duration{0, -h}, 0, 0},
		"this of two has jumped":    {[]time.Duration{0, -h}, -h, -h},
		"round trips are not exact": {[]time.Duration{0, time.Millisecond, time.Millisecond}, 0, 0},
	} {
		if got := agreedClock(c.clocks, c.known); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
