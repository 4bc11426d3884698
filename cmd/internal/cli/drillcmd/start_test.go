package drillcmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestPreflightDoesNotShowUncheckedAsOK(t *testing.T) {
	var out strings.Builder
	printPreflightChecks(&out, []api.DrillCheck{
		{Name: "quorum", Result: "ok"},
		{Name: "unreported-load", Result: "ok"},
		{Name: "unmonitored", Result: "warn"},
	})

	const want = "RESULT CHECK TEXT ok quorum not checked unreported-load warn unmonitored"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPreflightCountsWhatPassed(t *testing.T) {
	checks := []api.DrillCheck{
		{Name: "quorum", Result: "ok"}, {Name: "targets", Result: "ok"}, {Name: "unseen-errors", Result: "ok"}, {Name: "ttl", Result: "warn"},
	}

	for verbose, want := range map[bool]string{
		false: "RESULT CHECK TEXT not checked unseen-errors warn ttl 2 other checks passed; --verbose lists all.",
		true:  "RESULT CHECK TEXT ok quorum ok targets not checked unseen-errors warn ttl",
	} {
		var out strings.Builder
		printChecks(&out, checks, verbose)
		if got := strings.Join(strings.Fields(out.String()), " "); got != want {
			t.Errorf("verbose %v: got %q, want %q", verbose, got, want)
		}
	}
}
