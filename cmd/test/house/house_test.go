package house

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// root is the repository root, relative to this package.
const root = "../../.."

const module = "github.com/meridian-gtm/meridian/"

// listedPackage is one package in the output of `go list -json`.
type listedPackage struct {
	ImportPath, Name, Doc, Dir string
	Imports                    []string
}

// path returns the import path relative to the module.
func (p listedPackage) path() string { return strings.TrimPrefix(p.ImportPath, module) }

var goList = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Name,Doc,Dir,Imports", "./...")
	cmd.Dir = root
	return cmd.Output()
})

// listPackages returns every package of the module.
func listPackages(t *testing.T) []listedPackage {
	t.Helper()
	out, err := goList()
	if err != nil {
		t.Fatal(err)
	}

	var list []listedPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listedPackage
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return list
		} else if err != nil {
			t.Fatal(err)
		}
		list = append(list, p)
	}
}

// testTree holds the black-box tests and their harness. Its packages need no import rule
// and may import anything, but no other package may import them.
const testTree = "cmd/test/"

// clockCall matches calls that read the clock or wait for it.
var clockCall = regexp.MustCompile(`\btime\.(Now|Since|Until|After|Tick|NewTimer|NewTicker|Sleep)\(`)

// The packages of policy take the time as an argument, so that all nodes compute the same result.
func TestHouseClocks(t *testing.T) {
	for _, p := range listPackages(t) {
		if !strings.HasPrefix(p.path(), "policy") {
			continue
		}

		for file, match := range grepSource(t, p.Dir, clockCall) {
			t.Errorf("%s reads a clock (%s): time comes in as a value", file, match)
		}
	}
}

// grepSource returns the first match of a pattern in each Go file of a directory, other than tests.
func grepSource(t *testing.T, dir string, pattern *regexp.Regexp) map[string][]byte {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}

	matches := map[string][]byte{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}

		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if match := pattern.Find(text); match != nil {
			matches[file] = match
		}
	}
	return matches
}

func TestHousePackageComments(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.Doc == "" {
			t.Errorf("package %s has no doc comment", p.path())
		}
	}
}

// The repository has a fixed set of top-level entries, and no file over 10 MiB.
func TestHouseTopLevel(t *testing.T) {
	allowed := []string{"cmd", "dnsserver", "probes", "policy", "raftstore", "web", "deploy", "docs", "go.mod", "go.sum", "Makefile", "LICENSE",
		"NOTICE", "README.md", "CHANGELOG.md", "SECURITY.md", ".ci", ".github", ".gitignore"}
	out, err := exec.Command("git", "-C", root, "ls-files").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}

	for f := range strings.FieldsSeq(string(out)) {
		top, _, _ := strings.Cut(f, "/")
		if !slices.Contains(allowed, top) {
			t.Errorf("%s: %s is not part of the fixed top level", f, top)
		}
		if st, err := os.Stat(filepath.Join(root, f)); err == nil && st.Size() > 10<<20 {
			t.Errorf("%s has %d bytes; the limit is 10 MiB", f, st.Size())
		}
	}
}

// The Raft state machine must stay small: it only decodes, applies and swaps.
func TestHouseThinFSM(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "raftstore/fsm.go"))
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), "\n"); n >= 100 {
		t.Errorf("raftstore/fsm.go has %d lines; under 100 is the plan", n)
	}
}
