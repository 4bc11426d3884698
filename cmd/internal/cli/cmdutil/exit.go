package cmdutil

import "fmt"

// Exit codes shared by all commands.
const (
	ExitOK    = 0
	ExitError = 1
	exitFound = 2 // the plan has changes, or the check found something
)

// ErrFound ends a command with exitFound, after it has printed its findings.
var ErrFound error = ExitCodeError{Code: exitFound}

// ExitCodeError ends a command with a specific exit code. If Cause is nil, no error message is printed.
type ExitCodeError struct {
	Code  int
	Cause error
}

// Error is for debugging. Users see only the cause.
func (e ExitCodeError) Error() string { return fmt.Sprintf("exit code %d: %v", e.Code, e.Cause) }
