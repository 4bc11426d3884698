package cli

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web"
)

// TestAuditListsRefusedChanges checks that refused changes are listed unless --refused=false excludes them.
func TestAuditListsRefusedChanges(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)
	if out, code := runLine(t, s.URL, "draft withdraw d99", ""); code != 1 {
		t.Fatalf("withdrawing an unknown draft: exit code %d, want 1: %s", code, out)
	}

	for line, listed := range map[string]bool{"audit": true, "audit --refused": true, "audit --refused=false": false} {
		if out, code := runLine(t, s.URL, line, ""); code != 0 || strings.Contains(out, "refused: there is no draft") != listed {
			t.Errorf("meridian %s: exit code %d: %s", line, code, out)
		}
	}
}
