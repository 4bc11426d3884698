package docs

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// uncheckedFiles matches the files whose addresses are samples, are old on purpose, or must never change.
var uncheckedFiles = regexp.MustCompile(`^(cmd/internal/manual/|cmd/test/docs/links_test\.go|policy/base/message/legacy_formats\.go)`)

// TestDocsLinks checks every reference to the manual in the tracked files, and every relative link in their Markdown. A
// target must be a real page and section, because redirects work only on the site, and not on GitHub or in a package.
func TestDocsLinks(t *testing.T) {
	out, err := exec.Command("git", "-C", harness.Root, "grep", "-lIz", "").Output() // the text files
	if err != nil {
		t.Skip("not a git checkout")
	}

	for file := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00"), "\x00") {
		if uncheckedFiles.MatchString(file) {
			continue
		}

		for _, target := range references(file, harness.ReadRepoFile(t, file)) {
			name, anchor, _ := strings.Cut(target, "#")
			if _, err := os.Stat(filepath.Join(harness.Root, name)); err != nil {
				t.Errorf("%s refers to %s, which does not exist", file, target)
			} else if anchor != "" && !anchors(harness.ReadRepoFile(t, name))[anchor] {
				t.Errorf("%s refers to %s, which has no such section", file, target)
			}
		}
	}
}

var (
	// docsPath matches a path with a folder "docs": what precedes that, the name, its extension, and a fragment.
	docsPath = regexp.MustCompile(`([\w.:/$%{}-]*)docs/([\w/-]*\w)(\.\w+)?(#[\w-]+)?`)
	// beforeFile and beforeURL match what precedes "docs" if it is the manual's folder, or its address on a node.
	beforeFile = regexp.MustCompile(`^(\.\./)*$|^/$|/meridian/((blob|tree)/[^/]+/)?$|[$}]/$`)
	beforeURL  = regexp.MustCompile(`^/$|^(https?://)?([\w.-]*example\.\w+|[\w.-]+:\d+|\$\{?\w+\}?|%s|[A-Z]+)/$`)
	// uiPage matches a page in the UI's lists.
	uiPage = regexp.MustCompile(`'([\w/-]+)(#[\w-]+)?'`)
	// codeBlock and codeSpan match the parts of Markdown that have no headings and links.
	codeBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan  = regexp.MustCompile("`[^`\n]*`")
)

// references returns the paths from the repository's root, with any fragments, to which the text of a file refers.
func references(file, text string) (targets []string) {
	if file == "web/ui/src/shared/manual.ts" {
		for _, m := range uiPage.FindAllStringSubmatch(text, -1) {
			targets = append(targets, "docs/"+m[1]+".md"+m[2])
		}
	}

	if path.Ext(file) == ".md" {
		for _, m := range linkPattern.FindAllStringSubmatch(codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(text, ""), ""), -1) {
			if strings.HasPrefix(m[1], "#") {
				m[1] = path.Base(file) + m[1]
			}
			targets = append(targets, path.Join(path.Dir(file), m[1]))
		}
		text = linkPattern.ReplaceAllString(text, "]")
	}

	for line := range strings.Lines(text) {
		if !strings.Contains(line, "docs/") { // much faster than the pattern
			continue
		}

		for _, m := range docsPath.FindAllStringSubmatch(line, -1) {
			before, name, extension, fragment := m[1], "docs/"+m[2], m[3], m[4]
			switch {
			case extension == "" && beforeURL.MatchString(before) && name != "docs/search":
				targets = append(targets, name+".md"+fragment)
			case (extension == ".md" || extension == ".svg" || extension == ".png") && beforeFile.MatchString(before) && !isProviderPage(file, name+extension):
				targets = append(targets, name+extension+fragment)
			}
		}
	}

	return targets
}

// isProviderPage reports whether a file of the Terraform provider names a page in the provider's own docs/.
func isProviderPage(file, name string) bool {
	const provider = "cmd/terraform-provider-meridian/"
	_, err := os.Stat(filepath.Join(harness.Root, provider, name))
	return err == nil && strings.HasPrefix(file, provider)
}

var (
	// notInAnchor matches what the anchor of a heading leaves out: the targets of links, and most punctuation.
	notInAnchor = regexp.MustCompile(`\]\(.*?\)|[^\pL\pN_ -]`)
	// htmlAnchor matches an anchor without a heading, as the provider's pages have them.
	htmlAnchor = regexp.MustCompile(`<a id="(.*?)">`)
)

// anchors returns the anchors that GitHub gives to the headings of a page, and those that the page sets itself.
func anchors(page string) map[string]bool {
	found := map[string]bool{}
	for _, m := range htmlAnchor.FindAllStringSubmatch(page, -1) {
		found[m[1]] = true
	}

	for _, m := range headingPattern.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		first := strings.ReplaceAll(strings.ToLower(notInAnchor.ReplaceAllString(m[1], "")), " ", "-")
		anchor := first
		for n := 1; found[anchor]; n++ {
			anchor = first + "-" + strconv.Itoa(n)
		}
		found[anchor] = true
	}

	return found
}

func TestDocsReferences(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"a.go", `Manual: "/docs/a/b#c", // see docs/d.md, and /docs/e.`, "docs/a/b.md#c docs/d.md docs/e.md"},
		{"a.sh", "$ADDR/docs/a http://127.0.0.1:8080/docs/b https://ns1.example.com/docs/c ../docs/d.svg", "docs/a.md docs/b.md docs/c.md docs/d.svg"},
		{"a.yml", "https://github.com/meridian-gtm/meridian/blob/main/docs/a.md#b /usr/share/doc/meridian/docs/c.md", "docs/a.md#b docs/c.md"},
		{"a.go", "/api/v1/docs/a /docs/style.css /docs/search?q=a https://k8s.io/docs/a https://github.com/a/b/blob/main/docs/c.md test/docs/a.md", ""},
		{"a/DESIGN.md", "[a](../docs/a.md#b) [`b`](b.go) [c](#c) [d](https://example.com) `e[0](f)`", "docs/a.md#b a/b.go a/DESIGN.md#c"},
		{"web/ui/src/shared/manual.ts", "down: 'a/b#c', [/^\\/x/, 'd']", "docs/a/b.md#c docs/d.md"},
	} {
		if got := strings.Join(references(c.file, c.text), " "); got != c.want {
			t.Errorf("%s refers to %q, want %q", c.text, got, c.want)
		}
	}
}

// TestDocsIndex checks that docs/README.md lists every page once.
func TestDocsIndex(t *testing.T) {
	index := harness.ReadRepoFile(t, "docs/README.md")
	listed := map[string]int{}
	for _, m := range regexp.MustCompile(`(?m)^- \[.+\]\((.+\.md)\): .+$`).FindAllStringSubmatch(index, -1) {
		listed[filepath.Join(harness.Root, "docs", m[1])]++
	}

	for file := range harness.DocFiles(t) {
		want := 1
		if filepath.Base(file) == "README.md" {
			want = 0
		}
		if listed[file] != want {
			t.Errorf("docs/README.md lists %s %d times, want %d", file, listed[file], want)
		}
	}
}
