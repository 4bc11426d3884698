package compat

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/meridian-gtm/meridian/"

// A packageSet holds type-checked packages by their path within the module.
type packageSet map[string]*types.Package

// A listedPackage is one result of go list.
type listedPackage struct {
	ImportPath, Name, Dir, Export string
	GoFiles, Imports              []string
}

func goList(t *testing.T, dir string, args ...string) map[string]listedPackage {
	t.Helper()
	cmd := exec.Command("go", append([]string{"list"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr

	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	listed := map[string]listedPackage{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		listed[p.ImportPath] = p
	}
	return listed
}

type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

// isInternal reports whether a package is only for this module. Package tier is, but has importers all over the module,
// which has no internal directory at its top.
func isInternal(path string) bool {
	return strings.Contains(path+"/", "/internal/") || path == module+"cmd/meridian/test/tier"
}

// loadModule returns the packages in dir that another module can import. To
// stay cheap, it type-checks only their declarations, and takes their
// dependencies from the build cache.
func loadModule(t *testing.T, dir string) packageSet {
	t.Helper()
	own := goList(t, dir, "-json=ImportPath,Name,Dir,GoFiles,Imports", "./...")
	external := map[string]bool{}
	for _, p := range own {
		// go test does not see what go list reads. Opening the directory makes a new file invalidate a cached result.
		if _, err := os.ReadDir(p.Dir); err != nil {
			t.Fatal(err)
		}
		if p.Name == "main" {
			continue
		}

		for _, path := range p.Imports {
			if !strings.HasPrefix(path, module) {
				external[path] = true
			}
		}
	}
	compiled := goList(t, dir, slices.AppendSeq([]string{"-export", "-json=ImportPath,Export"}, maps.Keys(external))...)
	fset := token.NewFileSet()
	fromCache := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path].Export) })

	checked := map[string]*types.Package{}
	var load importerFunc
	load = func(path string) (*types.Package, error) {
		p, ok := own[path]
		if !ok {
			return fromCache.Import(path)
		}
		if pkg := checked[path]; pkg != nil {
			return pkg, nil
		}

		var files []*ast.File
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			files = append(files, f)
		}

		pkg, err := (&types.Config{Importer: load, IgnoreFuncBodies: true}).Check(path, fset, files, nil)
		checked[path] = pkg
		return pkg, err
	}

	pkgs := packageSet{}
	for path, p := range own {
		if p.Name == "main" || len(p.GoFiles) == 0 || isInternal(path) {
			continue
		}
		pkg, err := load(path)
		if err != nil {
			t.Fatal(err)
		}
		pkgs[strings.TrimPrefix(path, module)] = pkg
	}
	return pkgs
}
