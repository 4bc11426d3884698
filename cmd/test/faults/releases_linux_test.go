package faults

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// previousBinary returns the path of the previous release's binary.
func previousBinary(t *testing.T) string {
	binary := releaseBinary(t, harness.PreviousCommit)
	out, err := exec.Command(binary, "version", "-o", "json").Output()

	var version struct{ FeatureLevel int }
	if err := errors.Join(err, json.Unmarshal(out, &version)); err != nil || version.FeatureLevel != feature.Previous {
		t.Fatalf("harness.PreviousCommit has level %d (%v), but feature.Previous is %d", version.FeatureLevel, err, feature.Previous)
	}
	return binary
}

// releaseBinary returns the path of a released version's binary. It builds that once, in bin/releases or in the directory
// MERIDIAN_RELEASES. It leaves the test to the long tier.
func releaseBinary(t *testing.T, commit string) string {
	tier.Long(t, "builds and runs an earlier release")

	dir := cmp.Or(os.Getenv("MERIDIAN_RELEASES"), filepath.Join(harness.Root, "bin", "releases"))
	binary := filepath.Join(dir, "meridian-"+commit)
	if _, err := os.Stat(binary); err == nil {
		return binary
	}

	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		t.Skip("this checkout lacks the earlier releases; run git fetch --unshallow")
	}

	source := t.TempDir()
	unpack := exec.Command("sh", "-c", `git archive "$0" | tar -x -C "$1"`, commit, source)
	unpack.Dir = harness.Root

	build := harness.GoCommand("build", "-ldflags=-s -w", "-o", binary, "./cmd/meridian")
	build.Dir = source

	for _, cmd := range []*exec.Cmd{unpack, build} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("building %s: %v\n%s", commit, err, out)
		}
	}
	return binary
}
