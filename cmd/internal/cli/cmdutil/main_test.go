package cmdutil

import (
	"log"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	HeaderTimeout = 2 * time.Minute // a busy machine must not look like a hung node

	// Keep the tests away from the user's contexts and cache.
	dir, err := os.MkdirTemp("", "cli")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	os.Setenv("XDG_CACHE_HOME", dir)
	os.Setenv("MERIDIAN_CONFIG", filepath.Join(dir, "config.yaml"))

	m.Run()
}
