package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestAuditEntryHidesBookkeeping(t *testing.T) {
	var out strings.Builder
	printAuditEntry(&out, api.AuditEntry{Edits: []api.Edit{
		{Op: "add", Object: "control/c7", New: `{"id":"c7","action":"drain","actor":"0a1b2c3d","createdAt":1,"expiresAt":1767323045000000000}`},
		{Op: "add", Object: "draft/d8", New: `{"title":"a <b>","version":8,"body":"5b1f"}`},
		{Op: "change", Object: "draft/d9", Field: "body", Old: `"5b1f"`, New: `"77aa"`},
		{Op: "add", Object: "monitor/web", New: `{"body":"ok"}`},
	}})

	_, got, _ := strings.Cut(out.String(), "\n")
	want := `    + control/c7  {"action":"drain","expiresAt":"2026-01-02T03:04:05Z"}
    + draft/d8  {"title":"a <b>"}
    + monitor/web  {"body":"ok"}
`
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
