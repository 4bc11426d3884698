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
