package policy

import (
	"errors"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Kind classifies an Error. Package web maps each kind to one HTTP status; nothing else decides statuses.
type Kind string

// The kinds of error.
const (
	NotFound    Kind = "not-found"    // the named object does not exist
	Invalid     Kind = "invalid"      // the input is wrong; see Problems
	Conflict    Kind = "conflict"     // conflicts with the state (If-Match, references, duplicates)
	Stale       Kind = "stale"        // If-Match names a revision that is no longer the current one
	Forbidden   Kind = "forbidden"    // the caller may not do this
	Unsafe      Kind = "unsafe"       // a safety rule or the last-resort tier forbids it
	NotLeader   Kind = "not-leader"   // this node cannot take the write itself
	Unavailable Kind = "unavailable"  // no quorum, or the outcome is unknown
	TooMany     Kind = "rate-limited" // too many calls; retry later
	Unsupported Kind = "unsupported"  // a change this version cannot apply
)

// Problem is one mistake in an input, with its location.
type Problem struct {
	// Pointer is the RFC 6901 JSON pointer of the offending value, "" for the whole input.
	Pointer string `json:"pointer,omitempty"`
	// File, Line and Column locate the mistake in a text input. Line is 0 if unknown.
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	// Rule is the name of the violated safety rule, if any. An override refers to this name.
	Rule string `json:"rule,omitempty"`
	// Message states the cause, both values in a conflict, and what to do.
	Message string `json:"message"`
	// Code identifies a problem that programs act on. Most have none.
	Code string `json:"code,omitempty"`

	text message.Text // Message with its legacy wording, if it has one
}

// String formats the problem as "file:line:column: pointer: message".
func (p Problem) String() string {
	var b strings.Builder
	if p.File != "" {
		b.WriteString(p.File + ":")
	}
	if p.Line > 0 {
		fmt.Fprintf(&b, "%d:", p.Line)
		if p.Column > 0 {
			fmt.Fprintf(&b, "%d:", p.Column)
		}
	}
	if b.Len() > 0 {
		b.WriteByte(' ')
	}
	if p.Pointer != "" {
		b.WriteString(p.Pointer + ": ")
	}
	return b.String() + p.Message
}

// Error is the refusal of a request or change, with its kind and every mistake that was found.
type Error struct {
	Kind     Kind      `json:"kind"`
	Message  string    `json:"message"`
	Problems []Problem `json:"problems,omitempty"`
	Code     string    `json:"code,omitempty"`  // identifies a refusal that programs act on
	Cause    string    `json:"cause,omitempty"` // for a batch: the message of the change that was refused

	text message.Text // Message with its legacy wording, if it has one
}

func (e *Error) Error() string {
	if len(e.Problems) == 0 {
		return e.Message
	}
	lines := make([]string, 0, len(e.Problems)+1)
	if e.Message != "" {
		lines = append(lines, e.Message)
	}
	for _, p := range e.Problems {
		lines = append(lines, p.String())
	}
	return strings.Join(lines, "\n")
}

// Errorf returns an Error of the given kind with a formatted message.
func Errorf(kind Kind, format string, args ...any) *Error {
	return NewError(kind, message.Sprintf(format, args...))
}

// KindOf returns the kind of the Error in err's chain, or "" if there is none.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return ""
}

// Problems is a list of mistakes that a validation appends to.
type Problems []Problem

// Add appends a problem at a JSON pointer.
func (p *Problems) Add(pointer, format string, args ...any) {
	p.Append(Problem{Pointer: pointer}.WithText(message.Sprintf(format, args...)))
}

// Err returns an Error of kind Invalid that lists the problems, or nil if there are none.
func (p Problems) Err(summary string) error {
	if len(p) == 0 {
		return nil
	}
	return NewError(Invalid, message.Constant(summary), p...)
}
