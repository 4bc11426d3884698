package main

import (
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// namedFence matches a code block that starts with a file name in a comment.
var namedFence = regexp.MustCompile("(?ms)^```(?:yaml|dns|text)\n[#;] ([a-z./-]+)\n.*?^```")

var (
	metricPattern  = regexp.MustCompile(`meridian_[a-z_]+`)
	linkPattern    = regexp.MustCompile(`\]\(([^):]+)\)`)
	headingPattern = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// docFiles returns the text of README.md and of every page in docs/, by path.
func docFiles(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	files, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil || len(files) == 0 {
		t.Fatal("no documentation was found", err)
	}
	recipes, _ := filepath.Glob(filepath.Join(root, "docs", "recipes", "*.md"))
	for _, f := range append(append(files, recipes...), filepath.Join(root, "README.md")) {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		texts[f] = string(b)
	}
	return texts
}

// steadyMonitor is a monitor's timing that keeps endpoints up however slow the machine is.
const steadyMonitor = "interval: 1s, timeout: 1s, fall: 100, rise: 1"

// TestDocsCommands runs the commands of docs/ against three real nodes, page by page, and checks the list of metrics.
func TestDocsCommands(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(steadyMonitor, 30)
	c.must(c.callAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.sampleConfig(steadyMonitor)), nil))
	eventually(t, time.Minute, "every vantage sees every endpoint up", c.checkUnanimouslyUp)
	ran, pages := 0, docFiles(t)
	for _, file := range slices.Sorted(maps.Keys(pages)) {
		if !pagesWithOwnTests[filepath.Base(file)] {
			ran += runPage(t, c, file, pages[file])
		}
	}
	if ran < 30 {
		t.Errorf("only %d commands were found; is the search broken?", ran)
	}
	eventually(t, time.Minute, "the pages have lifted their drains", c.checkUnanimouslyUp)

	shown, declared := httpGet(t, "http://"+c.nodes[0].apiAddr+"/metrics"), declaredMetrics(t)
	for file, text := range docFiles(t) {
		for _, name := range metricPattern.FindAllString(text, -1) {
			if !strings.Contains(shown, "# TYPE "+name+" ") && !declared[name] {
				t.Errorf("%s: there is no metric %s", file, name)
			}
		}
	}
	for _, m := range regexp.MustCompile(`# TYPE (meridian_\S+)`).FindAllStringSubmatch(shown, -1) {
		if !strings.Contains(docFiles(t)[filepath.Join(root, "docs", "metrics.md")], "`"+m[1]+"`") {
			t.Errorf("docs/metrics.md does not list the metric %s", m[1])
		}
	}
}

// gameDayPage gets a cluster of its own, because the services of other pages would keep its TTL windows open for long.
const gameDayPage = "first-game-day.md"

// TestFirstGameDay runs the commands of the page, up to the drill's report.
func TestFirstGameDay(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startAndConfigure(steadyMonitor, 5)
	file := filepath.Join(root, "docs", gameDayPage)
	if ran := runPage(t, c, file, docFiles(t)[file]); ran < 8 {
		t.Errorf("only %d commands were found; is the search broken?", ran)
	}
	c.must(c.checkHealthy())
}

// runPage runs the commands of a page in a new directory and returns how many ran. A yaml, dns or text block that
// starts with a file name in a comment is saved there under that name.
func runPage(t *testing.T, c *cluster, file, text string) int {
	t.Helper()
	return c.docSession().runCommands(t, pageDir(t, text), file, text)
}

// pageDir returns a new directory that holds the named blocks of a page as files.
func pageDir(t *testing.T, text string) string {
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

// httpGet returns the body at url, and fails the test unless the status is 200.
func httpGet(t *testing.T, url string) string {
	t.Helper()
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatal(res.Status, err)
	}
	return string(b)
}

// TestDocsLinks checks that every link between files of the repository has a target, including its section.
func TestDocsLinks(t *testing.T) {
	pages := docFiles(t)
	for _, name := range []string{"CHANGELOG.md", exampleReadme} {
		pages[filepath.Join(root, name)] = readRepoFile(t, name)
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
	readme := readRepoFile(t, "README.md")
	for file := range docFiles(t) {
		if name := filepath.Base(file); filepath.Dir(file) == filepath.Join(root, "docs") && !strings.Contains(readme, "(docs/"+name+")") {
			t.Errorf("README.md does not link to docs/%s", name)
		}
	}
}

// firstColumn returns the code spans in the first column of a section's table, sorted and without duplicates.
func firstColumn(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	_, text, _ := strings.Cut(readRepoFile(t, page), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	span := regexp.MustCompile("`([^`]+)`")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(text, -1) {
		for _, m := range span.FindAllStringSubmatch(cell, -1) {
			names = append(names, m[1])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// TestDocsEvents compares the documented event types with the ones the code sends.
func TestDocsEvents(t *testing.T) {
	literal := regexp.MustCompile(`policy\.Event\{[^}]*?\bType: +"(\w+)"`)
	sent := map[string]bool{}
	for _, text := range goSources(t, "cmd/meridian/node", "web") {
		for _, m := range literal.FindAllStringSubmatch(text, -1) {
			sent[m[1]] = true
		}
	}
	for page, want := range map[string][]string{
		"docs/api.md":           slices.Sorted(maps.Keys(sent)),
		"docs/notifications.md": slices.Sorted(slices.Values(policy.NoticeEvents)),
	} {
		if got := firstColumn(t, page, "Events"); !slices.Equal(got, want) {
			t.Errorf("%s lists the events %v, but the code sends %v", page, got, want)
		}
	}
}

// goSources returns the text of every Go file, other than tests, in and below some directories of the repository.
func goSources(t *testing.T, dirs ...string) (texts []string) {
	t.Helper()
	for _, dir := range dirs {
		err := fs.WalkDir(os.DirFS(root), dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.Name() == "node_modules":
				return fs.SkipDir
			case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
				texts = append(texts, readRepoFile(t, path))
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return texts
}
