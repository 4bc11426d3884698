package house

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// Every package compiles the methods of all generic types that it can reach. These packages have little code of their
// own, so their sizes show that cost for the types that dozens of others use too.
func TestHouseGenericsStayThin(t *testing.T) {
	for _, c := range []struct {
		pkg, reaches string
		limit        int64
	}{
		{"./policy/views/wording", "policy.State", 2_000_000},
		{"./cmd/internal/node/telemetry/dnstap", "snapshot.Snapshot or dnsserver.Server", 3_300_000},
	} {
		out, err := harness.GoCommand("list", "-export", "-f", "{{.Export}}", c.pkg).Output()
		if err != nil {
			t.Fatal(err)
		}
		archive, err := os.Stat(strings.TrimSpace(string(out)))
		if err != nil {
			t.Fatal(err)
		}

		if archive.Size() > c.limit {
			t.Errorf("%s compiles to %d bytes; the limit is %d. Keep the methods of generic types out of reach of %s: see policy/base/cowtree/tree.go",
				c.pkg, archive.Size(), c.limit, c.reaches)
		}
	}
}
