package harness

import (
	"os"
	"path/filepath"
	"testing"
)

// Root is the absolute path of the repository root.
var Root = findRoot()

// DemoZone and DemoConfig are the zone file and the configuration of `meridian demo`.
var (
	DemoZone   = mustRead("cmd/internal/demo/zone.txt")
	DemoConfig = mustRead("cmd/internal/demo/config.yaml")
)

// findRoot returns the closest directory with a go.mod, starting at the working directory.
func findRoot() string {
	dir, err := os.Getwd()
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		panic(err)
	}

	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	panic("the tests must run inside the repository")
}

// mustRead returns the contents of a file, given its path from the repository root. It panics on failure.
func mustRead(path string) []byte {
	b, err := os.ReadFile(filepath.Join(Root, path))
	if err != nil {
		panic(err)
	}
	return b
}

// ReadRepoFile returns the contents of a file, given its path from the repository root.
func ReadRepoFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(Root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// PreviousCommit is the commit of the previous release, which is the only one that this version runs beside.
const PreviousCommit = "93ab5853"
