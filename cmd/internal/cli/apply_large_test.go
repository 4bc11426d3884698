package cli

import (
	"fmt"
	"strings"
	"testing"
)

// A plan lists 1,000 differences at most. That must hide neither a deletion nor the true count.
func TestPruneAsksPastTheListedDifferences(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	document := func(ttl int) string {
		var b strings.Builder
		b.WriteString("pools: [{name: p, endpoints: [{name: a, address: 192.0.2.1}]}]\nservices:\n")
		for i := range 1100 {
			fmt.Fprintf(&b, "  - {name: a%d.example.com, ttl: %d, steer: {pool: p}}\n", i, ttl)
		}
		return b.String()
	}
	if out, code := runLine(t, addr, "apply --prune --force --yes -f -", document(60)+"  - {name: zzz.example.com, steer: {pool: p}}\n"); code != 0 {
		t.Fatalf("applying 1,101 services: exit code %d, want 0: %s", code, out)
	}

	out, _ := runLine(t, addr, "plan --prune -f -", document(30))
	if !strings.Contains(out, "\n\n- service/zzz.example.com\n") || !strings.Contains(out, "1101 changes planned") {
		t.Errorf("the plan starts with %.60q and ends with %q", out, out[max(0, len(out)-400):])
	}

	out, code := runLine(t, addr, "apply --prune -f -", document(30))
	if code != 1 || !strings.Contains(out, "This deletes 1 object: service/zzz.example.com") || !node.State().Services.Has("zzz.example.com") {
		t.Fatalf("without --yes: exit code %d: %.300s", code, out)
	}
	if out, _ := runLine(t, addr, "apply --prune --yes -f -", document(30)); !strings.Contains(out, "Applied 1101 changes") {
		t.Errorf("with --yes, the output ends with %q", out[max(0, len(out)-400):])
	}
}
