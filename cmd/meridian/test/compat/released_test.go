package compat

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var generate = flag.String("generate", "", "write testdata/COMMIT.txt from the source tree in this `directory`, named COMMIT")

const releasedHeader = "# The exported API of a release. Generated: see ../doc.go. DO NOT EDIT.\n"

// TestReleasedAPI checks that every released name still exists with the same type.
func TestReleasedAPI(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the lists are of the API on Linux")
	}
	if *generate != "" {
		writeList(t, filepath.Base(*generate), loadModule(t, *generate))
	}

	pkgs := loadModule(t, "../../../..")
	for _, commit := range []string{"2cb4030", "28b444f2", "d3ad0b0b", "905939da", "6cf7dd76", "f28da286", "b1ec99f1"} {
		t.Run(commit, func(t *testing.T) {
			released := readList(t, commit)
			compare(t, released, describe(pkgs, released))
		})
	}
}

func listFile(commit string) string { return filepath.Join("testdata", commit+".txt") }

func compare(t *testing.T, released, current apiList) {
	for _, path := range slices.Sorted(maps.Keys(released)) {
		if current[path] == nil {
			t.Errorf("package %s is gone", path)
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(released[path])) {
			if got, ok := current[path][name]; !ok {
				t.Errorf("%s: %s is gone; keep it in deprecated.go", path, name)
			} else if want := released[path][name]; got != want {
				t.Errorf("%s: %s was released as %s, and is now %s", path, name, want, got)
			}
		}
	}
}

func writeList(t *testing.T, commit string, pkgs packageSet) {
	var b strings.Builder
	b.WriteString(releasedHeader)
	api := describe(pkgs, nil)
	for _, path := range slices.Sorted(maps.Keys(api)) {
		b.WriteString("\npackage " + path + "\n")
		for _, name := range slices.Sorted(maps.Keys(api[path])) {
			b.WriteString(name + ": " + api[path][name] + "\n")
		}
	}

	if err := os.WriteFile(listFile(commit), []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readList(t *testing.T, commit string) apiList {
	text, err := os.ReadFile(listFile(commit))
	if err != nil {
		t.Fatal(err)
	}

	api := apiList{}
	var names map[string]string
	for _, line := range strings.Split(strings.TrimPrefix(string(text), releasedHeader), "\n") {
		if path, ok := strings.CutPrefix(line, "package "); ok {
			names = map[string]string{}
			api[path] = names
		} else if name, typ, ok := strings.Cut(line, ": "); ok && names != nil {
			names[name] = typ
		} else if line != "" {
			t.Fatalf("%s: bad line %q", listFile(commit), line)
		}
	}

	if len(api) == 0 {
		t.Fatalf("%s is empty", listFile(commit))
	}
	return api
}
