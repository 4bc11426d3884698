package probes

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/document"
)

// docs/monitors.md has an example of every kind of probe, and each example is valid.
func TestMonitorExamplesInDocs(t *testing.T) {
	page, err := os.ReadFile("../docs/monitors.md")
	if err != nil {
		t.Fatal(err)
	}

	shown := map[string]bool{}
	for _, m := range regexp.MustCompile("(?ms)^```yaml\n(monitors:.*?)^```").FindAllStringSubmatchIndex(string(page), -1) {
		text := page[m[2]:m[3]]
		c, err := document.Decode(text, "example")
		if err == nil {
			err = document.Locate(text, "example", c.Validate())
		}
		if err != nil {
			t.Errorf("docs/monitors.md, line %d: %v", 1+strings.Count(string(page[:m[2]]), "\n"), err)
			continue
		}

		for _, m := range c.Monitors {
			shown[m.Kind()] = true
		}
	}

	for kind := range Kinds() {
		if !shown[kind] {
			t.Errorf("docs/monitors.md has no example of %s", kind)
		}
	}
}
