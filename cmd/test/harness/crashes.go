package harness

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// These match the beginning of what a Go program prints when it crashes, and when it panics.
var (
	crashReport = regexp.MustCompile(`(?m)^(panic|fatal error|SIG[A-Z]+): (.*\n){1,30}`)
	panicReport = regexp.MustCompile(`(?m)^panic: (.*\n){1,30}`)
)

// CreateLog creates the node's log in dir. When the test ends, a crash in the log fails it. Most tests would not notice
// one themselves, because the other nodes take over.
func (p *Process) CreateLog(t *testing.T, dir string) {
	t.Helper()
	log, err := os.Create(filepath.Join(dir, p.Name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	p.Log = log

	t.Cleanup(func() {
		if err := checkLog(log.Name(), p.DataLimit > 0); err != nil {
			t.Errorf("%s: %v", p.Name, err)
		}
	})
}

// StartNode is like [peertest.Start] for a command that runs Meridian. When the test ends, a crash in its output fails it.
func StartNode(t *testing.T, cmd *exec.Cmd, signal os.Signal) (stop func()) {
	t.Helper()
	stop = peertest.Start(t, cmd, signal)
	log := cmd.Stderr.(*os.File).Name()

	t.Cleanup(func() {
		stop()
		if err := checkLog(log, false); err != nil {
			t.Errorf("%v: %v", cmd.Args, err)
		}
	})
	return stop
}

// checkLog returns an error if a node's log shows a crash, or cannot be read.
func checkLog(file string, memoryIsLimited bool) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("cannot tell whether the node crashed: %w", err)
	}

	if crash := findCrash(text, memoryIsLimited); crash != nil {
		return fmt.Errorf("the node crashed:\n%s", crash)
	}
	return nil
}

// findCrash returns the report of a crash in a node's log, or nil. If the test limits the node's memory, only panics count,
// because the runtime fails in many ways when memory runs out.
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
