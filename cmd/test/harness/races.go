package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// raced reports whether the binary under test is to have the race detector.
var raced = os.Getenv("MERIDIAN_TEST_RACE") != ""

// buildRaced is like Build, but adds the race detector.
func buildRaced(pkg, file string) error {
	cmd := GoCommand("build", "-race", "-ldflags=-s -w", "-o", file, pkg)
	cmd.Env = append(cmd.Env, "CGO_ENABLED=1")

	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("building %s with the race detector: %w\n%s", pkg, err, out)
	}
	return nil
}

// runWatchingForRaces runs the tests, prints the data races of the processes that they started, and returns the exit
// code. The reports go to files of their own, because tests kill nodes and discard their logs.
func runWatchingForRaces(m *testing.M) int {
	dir, err := os.MkdirTemp("", "meridian-races-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)

	// By default, each command of the CLI would wait a second before it exits.
	os.Setenv("GORACE", "atexit_sleep_ms=0 log_path="+filepath.Join(dir, "race"))
	code := m.Run()

	reports, _ := filepath.Glob(filepath.Join(dir, "race.*"))
	for _, file := range reports {
		text, _ := os.ReadFile(file)
		fmt.Printf("%s", text)
		code = 1
	}
	return code
}
