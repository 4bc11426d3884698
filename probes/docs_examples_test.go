package probes

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/document"
)

// The manual has an example of every kind of probe, and each example is valid.
func TestMonitorExamplesInDocs(t *testing.T) {
	shown := map[string]bool{}
	for _, file := range []string{"docs/traffic/monitors.md", "docs/traffic/databases.md"} {
		page, err := os.ReadFile("../" + file)
		if err != nil {
			t.Fatal(err)
		}

		for _, m := range regexp.MustCompile("(?ms)^```yaml\n(monitors:.*?)^```").FindAllSubmatchIndex(page, -1) {
			text := page[m[2]:m[3]]
			c, err := document.Decode(text, "example")
			if err == nil {
				err = document.Locate(text, "example", c.Validate())
			}
			if err != nil {
				t.Errorf("%s, line %d: %v", file, 1+strings.Count(string(page[:m[2]]), "\n"), err)
				continue
			}

			for _, m := range c.Monitors {
				shown[m.Kind()] = true
			}
		}
	}

	for kind := range Kinds() {
		if !shown[kind] {
			t.Errorf("the manual has no example of %s", kind)
		}
	}
}
