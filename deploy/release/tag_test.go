package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// tagLevels commits source as the feature levels of a repository in the current directory, and tags the commit.
func tagLevels(t *testing.T, tag, source string) {
	t.Helper()
	if err := (fileSet{levelsFile: []byte(source)}).write(".", time.Now()); err != nil {
		t.Fatal(err)
	}

	for _, args := range []string{"init", "add .", "-c user.name=test -c user.email=test@example.com commit -m levels", "tag " + tag} {
		if _, err := output(exec.Command("git", strings.Fields(args)...)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPatchReleasesKeepTheFeatureLevel(t *testing.T) {
	current, err := os.ReadFile("../../" + levelsFile)
	if err != nil {
		t.Fatal(err)
	}

	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	tagLevels(t, "v1.0.0", "package feature; const Latest = Old; const Old = 3")
	tagLevels(t, "v1.1.0", "package feature; const Latest = 1000")
	tagLevels(t, "v1.2.0", "package feature")
	tagLevels(t, "v1.3.0", string(current)+"// Reworded later.\n")
	tagLevels(t, "v1.3.1", string(current))

	for tag, want := range map[string]string{
		"v1.3.1":      "",
		"v1.4.0":      "",
		"v2.0.0-rc.1": "",
		"v1.0.1":      "but v1.0.0 has 3;",
		"v1.0.10":     "but v1.0.0 has 3;",
		"v1.0.2-rc.1": "but v1.0.0 has 3;",
		"v1.1.1":      "but v1.1.0 has 1000;",
		"v1.2.1":      "no constant Latest",
		"v1.4.1":      "check that the tag v1.4.0",
		"v1.0.0.1":    "not a release's tag",
		"v1.0":        "not a release's tag",
	} {
		if err := checkTag(tag); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("checkTag(%q) = %v, want %q", tag, err, want)
		}
	}
}
