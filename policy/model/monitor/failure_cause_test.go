package monitor

import (
	"math"
	"testing"
)

func TestCause(t *testing.T) {
	seen := map[string]bool{}
	for c := range numCauses {
		text, err := c.MarshalText()
		var back Cause
		if err != nil || back.UnmarshalText(text) != nil || back != c || seen[string(text)] {
			t.Errorf("cause %d is %q and reads as %d", c, text, back)
		}
		seen[string(text)] = true
		if text := c.Text(math.MaxUint16); (text == "") != (c == CauseNone) || len(text) > 60 {
			t.Errorf("%s: Text() = %q, want at most 60 bytes, and empty only for CauseNone", c, text)
		}
	}

	for _, c := range []struct {
		cause  Cause
		detail uint16
		want   string
	}{
		{CauseStatus, 503, "status 503"}, {CauseStatus, 0, "unexpected status"},
		{CauseExec, 2, "command exited with code 2"}, {CauseTimeout, 9, "timeout"}, {200, 0, "failed (cause 200, from a newer version)"},
	} {
		if got := c.cause.Text(c.detail); got != c.want {
			t.Errorf("%d with %d: %q, want %q", c.cause, c.detail, got, c.want)
		}
	}

	var later, none Cause
	if err := later.UnmarshalText([]byte("cause(200)")); err != nil || later != 200 {
		t.Errorf("a cause of a later version: %d, %v", later, err)
	}
	if none.UnmarshalText([]byte("bad luck")) == nil {
		t.Error("bad luck is a cause")
	}
}
