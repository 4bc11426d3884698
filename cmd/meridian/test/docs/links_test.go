package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

			if !hasSection(string(b), anchor) {
				t.Errorf("%s: %s has no section %q", file, path, anchor)
			}
		}
	}
}

// notInAnchor matches the characters of a heading that its anchor leaves out.
var notInAnchor = regexp.MustCompile(`[^\w -]`)

// hasSection reports whether a page has a heading with an anchor. Every page has the empty one.
func hasSection(page, anchor string) bool {
	return anchor == "" || slices.ContainsFunc(headingPattern.FindAllStringSubmatch(page, -1), func(heading []string) bool {
		return anchor == strings.ReplaceAll(strings.ToLower(notInAnchor.ReplaceAllString(heading[1], "")), " ", "-")
	})
}

// TestDocsStatusLinks checks the sections that the status points to for problems other than findings.
func TestDocsStatusLinks(t *testing.T) {
	const dir = "web/internal/status"
	files, err := os.ReadDir(filepath.Join(harness.Root, dir))
	if err != nil {
		t.Fatal(err)
	}

	link := regexp.MustCompile(`"/docs/([\w/-]+)#?(.*?)"`)
	for _, file := range files {
		for _, m := range link.FindAllStringSubmatch(harness.ReadRepoFile(t, dir+"/"+file.Name()), -1) {
			if !hasSection(harness.ReadRepoFile(t, "docs/"+m[1]+".md"), m[2]) {
				t.Errorf("%s: the manual has no %s", file.Name(), m[0])
			}
		}
	}
}

// pointerPage matches a page that only says where its content went, which keeps the paths that releases cite alive.
var pointerPage = regexp.MustCompile(`^# .*\n\nSee \[.*\]\(.*\)\.\n$`)

// TestDocsIndex checks that docs/README.md lists every page once, and no pointer page.
func TestDocsIndex(t *testing.T) {
	index := harness.ReadRepoFile(t, "docs/README.md")
	listed := map[string]int{}
	for _, m := range regexp.MustCompile(`(?m)^- \[.+\]\((.+\.md)\): .+$`).FindAllStringSubmatch(index, -1) {
		listed[filepath.Join(harness.Root, "docs", m[1])]++
	}

	for file, text := range harness.DocFiles(t) {
		want := 1
		if filepath.Base(file) == "README.md" || pointerPage.MatchString(text) {
			want = 0
		}
		if listed[file] != want {
			t.Errorf("docs/README.md lists %s %d times, want %d", file, listed[file], want)
		}
	}
}
