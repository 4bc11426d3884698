package harness

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// These match the beginning of what a Go program prints when it crashes, and when it panics.
var (
	crashReport = regexp.MustCompile(`(?m)^(panic|fatal error|SIG[A-Z]+): (.*\n){1,30}`)
	panicReport = regexp.MustCompile(`(?m)^panic: (.*\n){1,30}`)
)

// CreateLog creates the node's log in dir. The test fails if that shows a crash in the end, because the other nodes of a
// cluster hide one from most tests.
func (p *Process) CreateLog(t *testing.T, dir string) {
	t.Helper()
	log, err := os.Create(filepath.Join(dir, p.Name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	p.Log = log

	t.Cleanup(func() {
		text, _ := os.ReadFile(log.Name())
		if crash := findCrash(text, p.DataLimit > 0); crash != nil {
			t.Errorf("%s crashed:\n%s", p.Name, crash)
		}
	})
}

// findCrash returns the report of a crash in a node's log, or nil. The runtime fails in many ways when it lacks memory, so
// only panics count if the test has limited that.
func findCrash(log []byte, memoryIsLimited bool) []byte {
	if memoryIsLimited {
		return panicReport.Find(log)
	}
	return crashReport.Find(log)
}

// checkExit returns an error if the node has exited with an error, unless its log shows a busy port.
func (p *Process) checkExit(log []byte) error {
	if p.Cmd == nil || p.Cmd.ProcessState.ExitCode() <= 0 || bytes.Contains(log, []byte("address already in use")) {
		return nil
	}
	return fmt.Errorf("%s has exited with the code %d", p.Name, p.Cmd.ProcessState.ExitCode())
}
