package clients

import (
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// The clients' sources, from the repository's root.
const (
	curlSource   = "cmd/test/clients/testdata/poll.sh"
	goSource     = "cmd/test/clients/poll/main.go"
	javaSource   = "cmd/test/clients/testdata/Poll.java"
	scriptSource = "web/ui/real-clients/poll.mjs"
)

// settingsOf returns the code spans in the second cell of the row of docs/start/prepare.md that begins with name.
func settingsOf(t *testing.T, name string) (settings []string) {
	t.Helper()
	row := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(name) + `\b[^|]*\|([^|]*)`)
	cells := row.FindStringSubmatch(harness.ReadRepoFile(t, "docs/start/prepare.md"))
	if cells == nil || !strings.Contains(cells[1], "`") {
		t.Fatalf("prepare.md has no setting for %s", name)
	}

	for _, span := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(cells[1], -1) {
		settings = append(settings, span[1])
	}
	return settings
}

func TestClientsUseThePagesSettings(t *testing.T) {
	sources := map[string]string{
		"curl": curlSource, "Go": goSource, "Java": javaSource, "Node.js": scriptSource, "Chromium": scriptSource,
	}

	for name, source := range sources {
		for _, setting := range settingsOf(t, name) {
			if !strings.Contains(harness.ReadRepoFile(t, source), setting) {
				t.Errorf("prepare.md advises %s, which %s does not use", setting, source)
			}
		}
	}
}
