package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// TestDocsLinks checks that every link between files of the repository has a target, including its section.
func TestDocsLinks(t *testing.T) {
	pages := harness.DocFiles(t)
	for _, name := range []string{"CHANGELOG.md", "SECURITY.md", exampleReadme} {
		pages[filepath.Join(harness.Root, name)] = harness.ReadRepoFile(t, name)
	}

	for file, text := range pages {
		for _, m := range linkPattern.FindAllStringSubmatch(text, -1) {
			path, anchor, _ := strings.Cut(m[1], "#")
			if path == "" {
				path = filepath.Base(file)
			}

			b, err := os.ReadFile(filepath.Join(filepath.Dir(file), path))
			if info, e := os.Stat(filepath.Join(filepath.Dir(file), path)); err != nil && (e != nil || !info.IsDir()) {
				t.Errorf("%s: %v", file, err)
			}

			found := anchor == ""
			for _, s := range headingPattern.FindAllStringSubmatch(string(b), -1) {
				slug := strings.ReplaceAll(strings.ToLower(regexp.MustCompile(`[^\w -]`).ReplaceAllString(s[1], "")), " ", "-")
				found = found || slug == anchor
			}

			if !found {
				t.Errorf("%s: %s has no section %q", file, path, anchor)
			}
		}
	}
}

func TestDocsIndex(t *testing.T) {
	readme := harness.ReadRepoFile(t, "README.md")
	for file := range harness.DocFiles(t) {
		if name := filepath.Base(file); filepath.Dir(file) == filepath.Join(harness.Root, "docs") && !strings.Contains(readme, "(docs/"+name+")") {
			t.Errorf("README.md does not link to docs/%s", name)
		}
	}
}
