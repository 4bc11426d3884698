package house

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// onlyForTests lists the functions that the tests of other packages call.
var onlyForTests = []string{"cmd/internal/manual/commands.go CommandsPage", "policy/base/caches/caches.go Clear"}

// Some program reaches every function, except in web/api, which is for other programs, and in the helpers of tests.
//
// deadcode does not follow types, constants and variables, and counts every exported method as live if its type can
// reach reflection.
func TestHouseNoDeadCode(t *testing.T) {
	tier.Gate(t)

	const format = `{{range .Funcs}}{{$.Path}} {{.Position.File}} {{.Name}}{{"\n"}}{{end}}`
	var stderr strings.Builder
	cmd := exec.Command("go", "tool", "deadcode", "-tags", "nomsgpack", "-f", format, "./...")
	cmd.Dir = root
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("deadcode: %v\n%s", err, &stderr)
	}

	for line := range strings.Lines(string(out)) {
		pkg, function, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), module), " ")
		forTests := strings.HasPrefix(pkg, testTree) || strings.HasSuffix(pkg, "test") || slices.Contains(onlyForTests, function)
		if pkg != "web/api" && !forTests {
			t.Errorf("%s: no program reaches this function; delete it, or move it to a test", function)
		}
	}
}
