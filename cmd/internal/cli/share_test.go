package cli

import (
	"strings"
	"testing"
)

func TestLaterShareOverridesEarlier(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "share pool/web-eu 50 --reason first", "", 0, "Set a 50")
	expectLine(t, addr, "share pool/web-eu 100 --reason second", "", 0, "overrides")

	if out, _ := runLine(t, addr, "status", ""); strings.Contains(out, "limited to") || !strings.Contains(out, "50% without effect") {
		t.Errorf("the status should say that the first share is overridden:\n%s", out)
	}
}
