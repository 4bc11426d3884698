package zonefile

import (
	"errors"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// problem converts d to a problem in the named file.
func (d *diagnostic) problem(file string) apierr.Problem {
	return apierr.Problem{File: file, Line: d.line, Column: d.col, Message: d.msg, Sentence: d.noOrigin}
}

// invalid returns the diagnostic as a *apierr.Error of kind Invalid. what names the unreadable input.
func (d *diagnostic) invalid(what, file string) error {
	return &apierr.Error{Kind: apierr.Invalid, Message: what + " cannot be read", Problems: []apierr.Problem{d.problem(file)}}
}

// A problemList collects up to maxProblems errors or warnings.
type problemList struct {
	list []apierr.Problem
	more bool // at least one problem was dropped
}

// add appends p, or only notes that there are more if the list is full.
func (l *problemList) add(p apierr.Problem) {
	if len(l.list) >= maxProblems {
		l.more = true
		return
	}
	l.list = append(l.list, p)
}

// full reports whether the list has overflowed, so that there is no point in looking for more.
func (l *problemList) full() bool { return l.more }

// sorted returns the problems by line, with a final entry if some were dropped.
func (l *problemList) sorted(file, what string) []apierr.Problem {
	slices.SortStableFunc(l.list, func(a, b apierr.Problem) int { return a.Line - b.Line })
	if l.more {
		l.list = append(l.list, apierr.Problem{File: file, Message: fmt.Sprintf("there are more than %d %s; only these are listed", maxProblems, what)})
		l.more = false
	}
	return l.list
}

// asInvalid converts err to a *apierr.Error of kind Invalid, unless it is nil or already a *apierr.Error.
func asInvalid(err error) error {
	var e *apierr.Error
	if err == nil || errors.As(err, &e) {
		return err
	}
	return apierr.Errorf(apierr.Invalid, "%v", err)
}

// A diagnostic is an error or warning with its position in the file. Line 0 means unknown.
type diagnostic struct {
	line, col int
	msg       string
	noOrigin  *message.Sentence // set if caused by a relative name with no known origin
}

func diagnosticAt(line, col int, format string, args ...any) *diagnostic {
	return &diagnostic{line: line, col: col, msg: fmt.Sprintf(format, args...)}
}
