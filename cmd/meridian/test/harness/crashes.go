package harness

import (
	"bytes"
	"fmt"
	"regexp"
)

// crashReport matches the beginning of what a Go program prints when it crashes.
var crashReport = regexp.MustCompile(`(?m)^(panic|fatal error|SIG[A-Z]+): (.*\n){1,30}`)

// checkCrash returns an error if the node's log shows a crash. A node with a DataLimit may run out of memory, and its
// test decides whether that is a failure.
func (p *Process) checkCrash(log []byte) error {
	crash := crashReport.Find(log)
	if crash == nil || p.DataLimit > 0 {
		return nil
	}
	return fmt.Errorf("%s crashed:\n%s", p.Name, crash)
}

// checkExit returns an error if the node has exited with an error, unless its log shows a busy port.
func (p *Process) checkExit(log []byte) error {
	if p.Cmd == nil || p.Cmd.ProcessState.ExitCode() <= 0 || bytes.Contains(log, []byte("address already in use")) {
		return nil
	}
	return fmt.Errorf("%s has exited with the code %d", p.Name, p.Cmd.ProcessState.ExitCode())
}
