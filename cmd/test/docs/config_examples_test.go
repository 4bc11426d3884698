package docs

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Every example configuration in the documentation and in deploy/ loads.
func TestDocsExamplesLoad(t *testing.T) {
	var files []string
	for _, dir := range []string{"docs", "deploy"} {
		err := filepath.WalkDir(filepath.Join(harness.Root, dir), func(path string, d os.DirEntry, err error) error {
			if err == nil && d.Name() == "helm" { // TestChart* load what the chart renders
				return filepath.SkipDir
			}
			if err == nil && !d.IsDir() {
				files = append(files, path)
			}
			return err
		})
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
	}

	files = append(files, filepath.Join(harness.Root, "README.md"))
	found := 0
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}

		for i, example := range findExamples(f, string(text)) {
			found++
			if err := loadExample(example); err != nil {
				t.Errorf("%s, example %d: %v\n%s", f, i+1, err, example.text)
			}
		}
	}

	if found < 6 {
		t.Errorf("only %d examples were found; is the search broken?", found)
	}
}

// example is a YAML document or a zone file from the documentation. kind is "yaml" or "dns".
type example struct{ kind, text string }

var exampleFence = regexp.MustCompile("(?ms)^( *)```(yaml|dns)\n(.*?)^ *```")

// findExamples returns the examples in a file: the whole of a .yaml or .zone file, or the yaml and dns blocks of a
// page.
func findExamples(file, text string) []example {
	switch filepath.Ext(file) {
	case ".yaml":
		return []example{{"yaml", text}}
	case ".zone":
		return []example{{"dns", text}}
	case ".md":
		var list []example
		for _, m := range exampleFence.FindAllStringSubmatch(text, -1) {
			list = append(list, example{m[2], regexp.MustCompile("(?m)^"+m[1]).ReplaceAllString(m[3], "")})
		}
		return list
	}

	return nil
}

// loadExample parses an example as a zone, a node's configuration file, or all or part of the configuration document.
func loadExample(e example) error {
	if strings.HasPrefix(e.text, "apiVersion:") || strings.HasPrefix(e.text, "# external-dns-values.yaml") { // for Kubernetes
		return nil
	}
	if strings.HasPrefix(e.text, "# octodns.yaml") || strings.HasPrefix(e.text, "# meridian-values.yaml") {
		return nil
	}
	if e.kind == "dns" {
		_, _, err := zonefile.Parse(strings.NewReader(e.text), "", "example", zonefile.Limits{})
		return err
	}
	if regexp.MustCompile(`(?m)^node:`).MatchString(e.text) {
		_, err := node.ParseConfig([]byte(e.text), "example")
		return err
	}

	c, err := document.Decode([]byte(e.text), "example")
	if err == nil && len(c.Regions) > 0 { // a whole document, not a part
		err = c.Validate()
	}
	return err
}
