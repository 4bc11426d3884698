package house

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// Whoever controls an action can move its tags.
func TestWorkflowsPinActionsByCommit(t *testing.T) {
	pinned := regexp.MustCompile(`uses: \S+@[0-9a-f]{40} # v\d|uses: \./`)
	files, err := fs.Glob(os.DirFS(harness.Root), ".github/workflows/*")
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range append(files, "deploy/examples/drill/github-actions.yml") {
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

func TestReleaseWaitsForAllTestsWithoutCaches(t *testing.T) {
	type job struct {
		Uses  string
		Needs string
		With  struct{ Cache bool }
	}

	jobsOf := func(file string) map[string]job {
		var workflow struct{ Jobs map[string]job }
		if err := yaml.Unmarshal([]byte(harness.ReadRepoFile(t, file)), &workflow); err != nil {
			t.Fatal(err)
		}
		return workflow.Jobs
	}

	const all = "./.github/workflows/all.yml"
	jobs := jobsOf(".github/workflows/release.yml")
	if got := jobs[jobs["release"].Needs].Uses; got != all {
		t.Errorf("the release waits for %q, want %q", got, all)
	}

	for name, job := range jobsOf(all) {
		if job.With.Cache {
			t.Errorf("the job %s of %s keeps Go's build cache", name, all)
		}
	}
}
