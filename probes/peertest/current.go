package peertest

import (
	"os"
	"path/filepath"
	"testing"
)

// CurrentEnv names the variable that lists, like PATH, directories with newer servers than the system's.
const CurrentEnv = "MERIDIAN_CURRENT"

// currentDirs returns the directories listed in the environment variable CurrentEnv.
func currentDirs() []string { return filepath.SplitList(os.Getenv(CurrentEnv)) }

// CurrentProgram is like Program, but looks only in CurrentEnv. If that is set, the program must be there.
func CurrentProgram(t testing.TB, name string) string {
	t.Helper()
	if len(currentDirs()) == 0 {
		t.Skipf("set %s to the directory of %s", CurrentEnv, name)
	}

	for _, dir := range currentDirs() {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name)
		}
	}

	t.Fatalf("%s is in no directory of %s", name, CurrentEnv)
	return ""
}
