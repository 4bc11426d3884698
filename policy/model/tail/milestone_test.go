package tail

import "testing"

// An average over a long period must not date a milestone at the period's start.
func TestMilestoneInLongPeriod(t *testing.T) {
	points := []Point{{Share: 1}, {From: 0, To: 42, Share: 0.25}, {From: 42, To: 84}}
	if got := new(Curve).milestone(points, 0.5); got == nil || *got != 42 {
		t.Errorf("half of the traffic was gone after %v, want 42 s", got)
	}
}
