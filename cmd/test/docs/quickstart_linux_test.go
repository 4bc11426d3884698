package docs

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestQuickstart runs the commands of the quickstart against the demo, whose fixed ports need a network namespace.
func TestQuickstart(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	s := newPageShell(t, "quickstart", "", t.TempDir(), "dig", "curl")

	demo := s.command("meridian demo")
	harness.StartNode(t, demo, os.Interrupt)
	harness.Eventually(t, 2*time.Minute, "the demo is ready", func() error {
		_, err := harness.ReadFileContaining(demo.Stdout.(*os.File).Name(), "\nready\n")
		return err
	})

	file := filepath.Join(harness.Root, "docs", "start", "quickstart.md")
	session := harness.DocSession{{"MERIDIAN_ADDR=http://127.0.0.1:8080", "MERIDIAN_TOKEN=" + harness.AdminToken}}
	s.network.Do(func() {
		if ran := session.RunCommands(t, s.dir, file, harness.DocFiles(t)[file]); ran < 15 {
			t.Errorf("only %d commands were found; is the search broken?", ran)
		}
	})
}
