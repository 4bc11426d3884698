package docs

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// TestDocsEvents compares the documented event types with the ones the code sends.
func TestDocsEvents(t *testing.T) {
	literal := regexp.MustCompile(`notification\.Event\{[^}]*?\bType: +"(\w+)"`)
	sent := map[string]bool{}
	for _, text := range goSources(t, "cmd/meridian/node", "web") {
		for _, m := range literal.FindAllStringSubmatch(text, -1) {
			sent[m[1]] = true
		}
	}

	for page, want := range map[string][]string{
		"docs/api.md":           slices.Sorted(maps.Keys(sent)),
		"docs/notifications.md": slices.Sorted(slices.Values(notification.NoticeEvents)),
	} {
		if got := harness.FirstColumn(t, page, "Events"); !slices.Equal(got, want) {
			t.Errorf("%s lists the events %v, but the code sends %v", page, got, want)
		}
	}
}

// goSources returns the text of the Go files in and below some directories of the repository, without tests and fakes.
func goSources(t *testing.T, dirs ...string) (texts []string) {
	t.Helper()
	for _, dir := range dirs {
		err := fs.WalkDir(os.DirFS(harness.Root), dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.Name() == "node_modules" || d.Name() == "webtest":
				return fs.SkipDir
			case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
				texts = append(texts, harness.ReadRepoFile(t, path))
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	return texts
}
