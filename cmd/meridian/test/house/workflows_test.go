package house

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// Whoever controls an action can move its tags.
func TestWorkflowsPinActionsByCommit(t *testing.T) {
	pinned := regexp.MustCompile(`uses: \S+@[0-9a-f]{40} # v\d`)
	for _, file := range []string{".github/workflows/ci.yml", ".github/workflows/release.yml", "deploy/examples/drill/github-actions.yml"} {
		for line := range strings.Lines(harness.ReadRepoFile(t, file)) {
			if strings.Contains(line, "uses:") && !pinned.MatchString(line) {
				t.Errorf("%s has %q, want ACTION@COMMIT # VERSION", file, line)
			}
		}
	}
}

func TestReleaseChecksAndAttestsBeforePublishing(t *testing.T) {
	want := []string{"fetch-depth: 0", "-check-tag", "make packages", "already has files", "actions/attest@", "gh release upload", "gh release create"}
	steps := regexp.MustCompile(strings.Join(want, "|") + "|--clobber|gh release delete")
	if got := steps.FindAllString(harness.ReadRepoFile(t, ".github/workflows/release.yml"), -1); !slices.Equal(got, want) {
		t.Errorf("release.yml has the steps %q, want %q", got, want)
	}
}
