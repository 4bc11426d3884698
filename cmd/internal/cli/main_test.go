package cli

import (
	"log"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func TestMain(m *testing.M) {
	cmdutil.HeaderTimeout = 2 * time.Minute // a preview can take over ten seconds under the race detector

	// Keep the tests away from the user's contexts and cache. A test that reads the files saved for undo needs a cache of
	// its own, and so cannot run in parallel.
	dir, err := os.MkdirTemp("", "client")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	os.Setenv("XDG_CACHE_HOME", dir)
	os.Setenv("MERIDIAN_CONFIG", filepath.Join(dir, "config.yaml"))

	m.Run()
}
