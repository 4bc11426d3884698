package window

import "testing"

// The publisher swaps a snapshot in before the tracker hears of it, so the caller's own check of the answers is not enough.
func TestServedAddressIsNotClosed(t *testing.T) {
	w := newZoneFixture(t)
	w.do(webPool, wwwService)

	for _, c := range []struct {
		step string
		want bool
	}{{"wait 1m", false}, {"drain endpoint/web/a", false}, {"wait 6s", true}} {
		w.do(c.step)
		if _, closed := w.tracker.ClosedSince([]string{"192.0.2.1"}); closed != c.want {
			t.Errorf("after %q, closed is %v", c.step, closed)
		}
	}
}
