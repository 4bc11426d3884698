package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"regexp"
)

// levelsFile defines the feature levels. It imports nothing, so it can be evaluated alone.
const levelsFile = "policy/base/feature/levels.go"

// tagPattern splits a release's tag into its series, such as v1.2, and its patch number.
var tagPattern = regexp.MustCompile(`^(v\d+\.\d+)\.(\d+)(?:-[0-9A-Za-z.-]+)?$`)

// checkTag returns an error if HEAD may not be released under tag. A patch release must have the feature level of the
// first release in its series, so that a cluster can move between them in both directions.
func checkTag(tag string) error {
	m := tagPattern.FindStringSubmatch(tag)
	if m == nil {
		return fmt.Errorf("%q is not a release's tag; use one such as v1.2.3 or v1.2.3-rc.1", tag)
	}

	series, patch := m[1], m[2]
	if patch == "0" {
		return nil
	}

	first := series + ".0"
	want, err := featureLevel("refs/tags/" + first)
	if err != nil {
		return fmt.Errorf("cannot read the feature level that %s must keep; check that the tag %s is pushed and fetched, and that the patch is on a branch from it: %w", tag, first, err)
	}

	got, err := featureLevel("HEAD")
	if err != nil {
		return err
	}
	if got != want {
		return fmt.Errorf("patch release %s has feature level %s, but %s has %s; tag a new minor version, or put only the fixes on a branch from %[3]s", tag, got, first, want)
	}
	return nil
}

// featureLevel returns the value of feature.Latest at a Git revision.
func featureLevel(revision string) (string, error) {
	name := revision + ":" + levelsFile
	source, err := output(exec.Command("git", "show", name))
	if err != nil {
		return "", err
	}

	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, 0)
	if err != nil {
		return "", err
	}

	pkg, err := new(types.Config).Check("feature", files, []*ast.File{file}, nil)
	if err != nil {
		return "", err
	}

	latest, ok := pkg.Scope().Lookup("Latest").(*types.Const)
	if !ok {
		return "", fmt.Errorf("%s has no constant Latest", name)
	}
	return latest.Val().String(), nil
}
