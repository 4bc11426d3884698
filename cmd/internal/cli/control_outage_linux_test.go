package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestDrainAsksBeforeOutage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line, typed  string
		asks, drains bool
	}{
		{"force down region/us-east --reason x", "n\n", true, false},
		{"force down region/us-east --reason x", "y\n", true, true},
		{"force down region/us-east --reason x --yes", "n\n", false, true},
		{"drain region/us-east --reason x --in 1h", "n\n", true, false},
		{"drain region/us-east --reason x --no-wait", "y\n", false, false},
		{"drain region/us-east --reason x --no-wait --force", "n\n", false, true},
		{"drain region/eu-central --reason x --no-wait", "n\n", false, true},
	} {
		node := loadedNode(t)
		node.SetVerdict("web-eu/a@web", policy.Down)
		keyboard, tty := openPTY(t)
		if _, err := keyboard.WriteString(c.typed); err != nil {
			t.Fatal(err)
		}

		var out bytes.Buffer
		execute(t.Context(), append(strings.Fields(c.line), "--addr", apiServer(t, node).URL, "--token", webtest.Token), tty, &out, &out)
		if asks, drains := strings.Contains(out.String(), "Continue?"), node.State().Controls.Len() > 0; asks != c.asks || drains != c.drains {
			t.Errorf("%s, then %q: asked %v, drained %v\n%s", c.line, c.typed, asks, drains, &out)
		}
	}
}
