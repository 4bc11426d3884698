package cli

import (
	"strings"
	"testing"
)

func TestApplyAcceptsWhatGetPrints(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for _, object := range []string{"pool web-eu", "region us-east", "monitor web", "service www.example.com"} {
		for _, format := range []string{"yaml", "json"} {
			printed := expectLine(t, addr, "get "+object+" -o "+format, "", 0, "name")
			expectLine(t, addr, "plan -f -", printed, 0, "No changes")
		}
	}

	pool := expectLine(t, addr, "get pool web-us-east -o yaml", "", 0, "192.0.2.11")
	expectLine(t, addr, "apply -f -", strings.Replace(pool, "192.0.2.11", "192.0.2.19", 1), 0, "Applied 1 change")
	expectLine(t, addr, "apply -f - --prune -y", pool, 1, "would delete all others")
	expectLine(t, addr, "apply -f -", strings.Replace(pool, "monitor:", "monitr:", 1), 1, "monitr")
	expectLine(t, addr, "apply -f -", pool+"---\nname: second\n", 1, "document")
	expectLine(t, addr, "apply -f -", "name: new", 1, "cannot tell which kind")
	expectLine(t, addr, "apply -f -", "{name: www.example.com, steer: {pool: web-eu}}", 0, "service/www.example.com")
	expectLine(t, addr, "check -f -", pool, 2, "under their kind")
}
