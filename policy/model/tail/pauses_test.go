package tail

import (
	"strings"
	"testing"
)

// measureLog returns the curve of one log from ten minutes before the drain until 20 s after it.
func measureLog(rate func(int64) float64) *Curve {
	log := followed("192.0.2.1", -Lookback, 20, rate)
	return Measure(Query{Start: start, Endpoints: twoEndpoints[:1]}, []Series{log}, start+20)
}

func TestEarlierOutageDoesNotBlurTheCurve(t *testing.T) {
	for _, back := range []int64{-1, -10, -30} {
		c := measureLog(func(t int64) float64 {
			if t >= 8 || (t >= back-26 && t < back) {
				return 0
			}
			return 200
		})

		if got, want := c.Milestones(), "50% gone: after 8s, 90% gone: after 8s, 99% gone: after 8s"; got != want {
			t.Errorf("back at %d s: %s, want %s", back, got, want)
		}
		if c.Below(SafeShare) {
			t.Errorf("back at %d s: 12 quiet seconds count as proof, although the log has paused for 26", back)
		}
	}
}

func TestRecurringPausesWidenTheCurve(t *testing.T) {
	for name, busy := range map[string]int64{"bursts": 1, "long bursts": 6} {
		c := measureLog(func(t int64) float64 {
			if t < 0 && (t+Lookback)%12 < busy {
				return 200
			}
			return 0
		})

		if got := c.Milestones(); c.Gone50 != nil && !strings.Contains(got, "measured in steps of") {
			t.Errorf("%s: %s, want steps that are longer than a pause, and named", name, got)
		}
	}
}

func TestTrafficThatBeganWithTheDrain(t *testing.T) {
	for _, c := range []struct {
		name string
		busy func(t int64) bool
		rate float64
		want string
	}{
		{"it ended 10 s ago", func(t int64) bool { return t < 10 }, 50, Gone},
		{"it ended 2 s ago", func(t int64) bool { return t < 18 }, 50, Flowing},
		{"it is too thin for 10 s to prove anything", func(t int64) bool { return t < 10 }, 1, Flowing},
		{"it comes in bursts", func(t int64) bool { return t == 0 || t == 12 }, 500, Flowing},
	} {
		curve := measureLog(func(t int64) float64 {
			if t >= 0 && c.busy(t) {
				return c.rate
			}
			return 0
		})

		if got := curve.State(); got != c.want || strings.Contains(curve.String(), "still arrives") != (c.want == Flowing) {
			t.Errorf("%s: got %s (%s), want %s", c.name, got, curve, c.want)
		}
	}
}
