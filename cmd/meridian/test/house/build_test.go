package house

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// Every package that uses the state compiles the generic code of all its tables again. policy/wording has almost no code
// of its own, so its size shows that cost. It was over 15 MB while cowtree.Tree held the tree's logic.
func TestHouseTreeStaysThin(t *testing.T) {
	const limit = 11_000_000

	out, err := harness.GoCommand("list", "-export", "-f", "{{.Export}}", "./policy/wording").Output()
	if err != nil {
		t.Fatal(err)
	}
	archive, err := os.Stat(strings.TrimSpace(string(out)))
	if err != nil {
		t.Fatal(err)
	}

	if archive.Size() > limit {
		t.Errorf("policy/wording compiles to %d bytes; the limit is %d. Move logic out of the generic types that policy.State holds: see policy/cowtree/tree.go",
			archive.Size(), limit)
	}
}
