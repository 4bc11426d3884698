package house

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/tier"
)

// No program reaches anything in a deprecated*.go, and some program reaches every function in a legacy*.go.
//
// deadcode does not follow types, constants and variables, and counts every exported method as live if its type can
// reach reflection. The test therefore hides the deprecated files from it, so that any use of their names is an error.
func TestHouseDeprecatedAndLegacy(t *testing.T) {
	tier.NotQuick(t)

	const format = `{{range .Funcs}}{{.Position.File}} {{.Name}}{{"\n"}}{{end}}`
	var stderr strings.Builder
	cmd := exec.Command("go", "tool", "deadcode", "-tags", "nomsgpack", "-f", format, "./...")
	cmd.Dir = root
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+hideDeprecated(t))
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("deadcode, without the files deprecated*.go: %v\n%s"+
			"For each name that is undefined, use the replacement that its comment gives, or move it to an ordinary file.",
			err, &stderr)
	}

	for line := range strings.Lines(string(out)) {
		file, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(filepath.Base(file), "legacy") {
			t.Errorf("%s: no program reaches %s; delete it, or move it to deprecated.go if it was released", file, name)
		}
	}
}

// hideDeprecated returns the path of an overlay that hides every deprecated*.go from the go command.
func hideDeprecated(t *testing.T) string {
	t.Helper()
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}

	for _, p := range listPackages(t) {
		files, err := filepath.Glob(filepath.Join(p.Dir, "deprecated*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			overlay.Replace[file] = ""
		}
	}

	text, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "overlay.json")
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
