package apierr

import (
	"errors"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// SyntaxProblems returns the problems in err that libraries have found.
func SyntaxProblems(err error) Problems {
	var e *Error
	if !errors.As(err, &e) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(e.Problems), func(p Problem) bool { return p.Code != message.Syntax })
}

// WithoutSyntax returns err without the problems that libraries have found, or nil if it has no others.
func WithoutSyntax(err error) error {
	var e *Error
	if !errors.As(err, &e) || len(e.Problems) == 0 {
		return err
	}

	rest := *e
	rest.Problems = slices.DeleteFunc(slices.Clone(e.Problems), func(p Problem) bool { return p.Code == message.Syntax })
	if len(rest.Problems) == 0 {
		return nil
	}
	return &rest
}

// AddSyntax is like Add, for a problem that a library has found.
//
// Libraries decide whether a regular expression, a URL or a cron schedule is valid, and another version may decide
// otherwise. Their problems get the code message.Syntax, so that change.Apply can leave them to the proposing node.
func (p *Problems) AddSyntax(pointer, format string, args ...any) {
	p.AddCoded(message.Syntax, pointer, format, args...)
}
