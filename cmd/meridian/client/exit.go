package client

import "fmt"

// Exit codes shared by all commands.
const (
	exitOK    = 0
	exitError = 1
	exitFound = 2 // the plan has changes, or the check found something
)

// errFound ends a command with exitFound, after it has printed its findings.
var errFound error = exitCodeError{code: exitFound}

// exitCodeError ends a command with a specific exit code. If cause is nil, no error message is printed.
type exitCodeError struct {
	code  int
	cause error
}

func (e exitCodeError) Error() string { return fmt.Sprintf("exit code %d: %v", e.code, e.cause) }
