package zonefile

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

func (f *fault) problem(file string) policy.Problem {
	return policy.Problem{File: file, Line: f.line, Column: f.col, Message: f.msg}
}

// invalid returns the diagnostic as a *policy.Error of kind Invalid. what names the unreadable input.
func (f *fault) invalid(what, file string) error {
	return &policy.Error{Kind: policy.Invalid, Message: what + " cannot be read", Problems: []policy.Problem{f.problem(file)}}
}

// A problemList collects up to maxProblems errors or warnings.
type findings struct {
	list []policy.Problem
	more bool // at least one problem was dropped
}

func (f *findings) add(p policy.Problem) {
	if len(f.list) >= maxProblems {
		f.more = true
		return
	}
	f.list = append(f.list, p)
}

// full reports whether the list has overflowed, so that there is no point in looking for more.
func (f *findings) full() bool { return f.more }

// sorted returns the problems by line, with a final entry if some were dropped.
func (f *findings) sorted(file, what string) []policy.Problem {
	slices.SortStableFunc(f.list, func(a, b policy.Problem) int { return a.Line - b.Line })
	if f.more {
		f.list = append(f.list, policy.Problem{File: file, Message: fmt.Sprintf("there are more than %d %s; only these are listed", maxProblems, what)})
		f.more = false
	}
	return f.list
}
