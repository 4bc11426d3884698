package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestDeletingPoolInUseTakesFewLines(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	services := "services:\n"
	for i := range 550 {
		services += fmt.Sprintf("  - {name: s%03d.example.com, steer: {pool: web-eu}}\n", i)
	}

	if out, code := runLine(t, addr, "apply -f -", services); code != 0 {
		t.Fatalf("applying 550 services: exit code %d, want 0: %s", code, out)
	}

	for line, want := range map[string]string{
		"delete pool/web-eu --yes":     "\n  pool/web-eu is in use by service/s000.example.com, service/s001.example.com, ",
		"delete pool/web-eu --dry-run": " and 546 more; remove those references first\n",
		"plan --prune -f -":            "-:2:", // the first reference
	} {
		if out, code := runLine(t, addr, line, services); code != 1 || !strings.Contains(out, want) || strings.Count(out, "\n") != 2 {
			t.Errorf("meridian %s: exit code %d, want %q in two lines:\n%s", line, code, want, out)
		}
	}
}
