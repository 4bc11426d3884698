package faults

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// forEachRelease runs test with the binary of each released version.
func forEachRelease(t *testing.T, test func(t *testing.T, old string)) {
	for _, commit := range harness.ReleasedCommits {
		t.Run(commit, func(t *testing.T) { test(t, releaseBinary(t, commit)) })
	}
}

// releaseBinary returns the path of a released version's binary. It builds that once, in bin/releases or in the directory
// MERIDIAN_RELEASES.
func releaseBinary(t *testing.T, commit string) string {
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
