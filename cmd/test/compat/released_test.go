package compat

import (
	"flag"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

var record = flag.Bool("record", false, "if the test passes, write the present names to "+listFile)

const (
	module  = "github.com/meridian-gtm/meridian/"
	apiPath = "web/api"

	listFile   = "testdata/api.txt"
	listHeader = "# The exported names of web/api in the latest release. Generated: see ../doc.go. DO NOT EDIT.\n"
)

// TestReleasedAPI checks that every released name still exists with the same type.
func TestReleasedAPI(t *testing.T) {
	pkg, released := loadAPI(t), readList(t)
	current := describe(pkg, released)

	for _, name := range slices.Sorted(maps.Keys(released)) {
		if got, ok := current[name]; !ok {
			t.Errorf("%s is gone", name)
		} else if want := released[name]; got != want {
			t.Errorf("%s was released as %s, and is now %s", name, want, got)
		}
	}

	if *record && !t.Failed() {
		writeList(t, describe(pkg, nil))
	}
}

// loadAPI returns the declarations of web/api, as the compiler has exported them.
func loadAPI(t *testing.T) *types.Package {
	// go test does not see what go list reads. Opening the directory makes a changed file invalidate a cached result.
	if _, err := os.ReadDir("../../../" + apiPath); err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command("go", "list", "-export", "-f", "{{.Export}}", module+apiPath)
	cmd.Stderr = os.Stderr
	archive, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	open := func(string) (io.ReadCloser, error) { return os.Open(strings.TrimSpace(string(archive))) }
	pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(module + apiPath)
	if err != nil {
		t.Fatal(err)
	}
	return pkg
}

func writeList(t *testing.T, list apiList) {
	var b strings.Builder
	b.WriteString(listHeader)
	for _, name := range slices.Sorted(maps.Keys(list)) {
		b.WriteString(name + ": " + list[name] + "\n")
	}

	if err := os.WriteFile(listFile, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readList(t *testing.T) apiList {
	text, err := os.ReadFile(listFile)
	if err != nil {
		t.Fatal(err)
	}

	list := apiList{}
	for line := range strings.Lines(strings.TrimPrefix(string(text), listHeader)) {
		name, typ, ok := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		if !ok {
			t.Fatalf("%s: bad line %q", listFile, line)
		}
		list[name] = typ
	}

	if len(list) == 0 {
		t.Fatalf("%s is empty", listFile)
	}
	return list
}
