package apierr

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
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
	// Sentence is set if clients may say Message, or a part of it, in their own terms.
	Sentence *message.Sentence `json:"sentence,omitempty"`

	text    message.Text // Message with its legacy wording, if it has one
	missing string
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

// Text returns Message as a Text.
func (p Problem) Text() message.Text { return textOf(p.Message, p.text) }

// WithText returns p with another message.
func (p Problem) WithText(t message.Text) Problem {
	p.Message, p.text = t.String(), keepIfReworded(t)
	return p
}

// Problems is a list of mistakes that a validation appends to.
type Problems []Problem

// Problemf returns a problem at a JSON pointer. It keeps the sentence of an error in args.
func Problemf(pointer, format string, args ...any) Problem {
	return Problem{Pointer: pointer, Sentence: sentenceIn(args)}.WithText(message.Sprintf(format, args...))
}

// Add appends a problem at a JSON pointer.
func (p *Problems) Add(pointer, format string, args ...any) {
	p.Append(Problemf(pointer, format, args...))
}

// Err returns an Error of kind Invalid that lists the problems, or nil if there are none.
func (p Problems) Err(summary string) error {
	if len(p) == 0 {
		return nil
	}
	return New(Invalid, message.Constant(summary), p...)
}

// AddCoded is like Add, but also sets the code by which programs recognize the problem.
func (p *Problems) AddCoded(code, pointer, format string, args ...any) {
	p.Append(Problem{Pointer: pointer, Code: code}.WithText(message.Sprintf(format, args...)))
}

// AddMissing is like Add, for a reference to an object that does not exist. id names that object, as in "pool/web".
func (p *Problems) AddMissing(id, pointer, format string, args ...any) {
	p.Append(Problem{Pointer: pointer, missing: id}.WithText(message.Sprintf(format, args...)))
}

// Missing returns the ID that was passed to [Problems.AddMissing], or "". It does not survive encoding.
func (p Problem) Missing() string { return p.missing }
