package harness

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// DocFiles returns the text of README.md and of every page in docs/ and its folders, by path.
func DocFiles(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{filepath.Join(Root, "README.md"): ReadRepoFile(t, "README.md")}
	err := filepath.WalkDir(filepath.Join(Root, "docs"), func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".md" {
			return err
		}

		text, err := os.ReadFile(file)
		texts[file] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return texts
}

// namedFence matches a code block that starts with a file name in a comment.
var namedFence = regexp.MustCompile("(?ms)^```(?:yaml|dns|text)\n[#;] ([a-z./-]+)\n.*?^```")

// RunPage runs the commands of a page in a new directory and returns how many ran. A yaml, dns or text block that
// starts with a file name in a comment is saved there under that name.
func RunPage(t *testing.T, c *Cluster, file, text string) int {
	t.Helper()
	return c.DocSession().RunCommands(t, PageDir(t, text), file, text)
}

// PageDir returns a new directory that holds the named blocks of a page as files.
func PageDir(t *testing.T, text string) string {
	t.Helper()
	dir := t.TempDir()
	for _, m := range namedFence.FindAllStringSubmatch(text, -1) {
		body := strings.TrimSuffix(m[0][strings.Index(m[0], "\n")+1:], "```")
		file := filepath.Join(dir, m[1])
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}
