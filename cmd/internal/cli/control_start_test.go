package cli

import (
	"strings"
	"testing"
	"time"
)

func TestStartsIn(t *testing.T) {
	now := time.Date(2027, 1, 9, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ in, at, want string }{
		{at: "2027-01-09T02:00Z", want: "2h"},
		{at: "2027-01-09 03:00:00+01:00", want: "2h"},
		{at: "2027-01-09 03:00", want: "with a zone"},
		{at: "2027-01-09T00:00Z", want: "in the past"},
		{at: "9999-01-09T00:00Z", want: "90 days"},
		{in: "90d", want: "2160h"},
		{in: "91d", want: "90 days"},
		{in: "1h", at: "2027-01-09T02:00Z", want: "not both"},
	} {
		got, err := (&controlFlags{delay: c.in, at: c.at}).startsIn(now)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("--in %q --at %q: got %q, want %q", c.in, c.at, got, c.want)
		}
	}
}

func TestDrainAtALaterTime(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	tomorrow := time.Now().Add(24 * time.Hour).Format(time.RFC3339)
	expectLine(t, addr, "drain pool/web-eu --reason later --at "+tomorrow, "", 0, "Scheduled")
}
