package publish

import (
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// panicError is a panic of the compiler.
type panicError struct {
	value any
	stack string
}

func (e *panicError) Error() string {
	return fmt.Sprintf("the compiler panicked, which is a bug: %v", e.value)
}

// recoverAs, when deferred, turns a panic into an error. Every node compiles the same states, so a panic would end them
// all, and again at each start.
func recoverAs(err *error) {
	if r := recover(); r != nil {
		*err = &panicError{r, string(debug.Stack())}
	}
}

// stackOf returns the stack of a panicError, or "".
func stackOf(err error) string {
	if p, ok := err.(*panicError); ok {
		return p.stack
	}
	return ""
}

// A fault is the error of a state that cannot be compiled. It is immutable.
type fault struct {
	cause error
	good  *policy.State // the newest state known to compile, or nil
	bad   *policy.State // the oldest later state known not to
}

func (f *fault) Error() string { return fmt.Sprintf("%v. %s", f.cause, f.advice()) }
func (f *fault) Unwrap() error { return f.cause }

// excludes reports whether the fault, which may be nil, keeps the change at index from being served.
func (f *fault) excludes(index uint64) bool {
	return f != nil && (f.good == nil || f.good.Index < index)
}

// advice names the change at fault, and says how to take it back.
func (f *fault) advice() string {
	const otherVersion = "run a version of Meridian without this bug"
	switch {
	case f.good == nil:
		return "No earlier data that compiles has been found on this node: check its geolocation file and break-glass drains, " +
			"undo the latest changes (see meridian history), or " + otherVersion
	case f.good.Position() == f.bad.Position():
		return "The same data compiled before, so check this node's geolocation file and break-glass drains, or " + otherVersion
	case f.good.Revision == f.bad.Revision:
		return fmt.Sprintf("It began at entry %d of the log, which is not an operator's revision: %s", f.bad.Index, otherVersion)
	case f.good.Revision+1 != f.bad.Revision:
		return fmt.Sprintf("One of revisions %d to %d is at fault (see meridian history): take them back with meridian rollback %d",
			f.good.Revision+1, f.bad.Revision, f.good.Revision)
	}

	e, ok := lastRevision(f.bad)
	if !ok {
		return fmt.Sprintf("Revision %d is at fault: reverse that change", f.bad.Revision)
	}

	blame := fmt.Sprintf("Revision %d (%s by %q) is at fault", e.Revision, strings.TrimSpace(e.Kind+" "+e.Object), e.Actor)
	switch {
	case f.good.ConfigRevision != f.bad.ConfigRevision || f.good.Zones.Sum() != f.bad.Zones.Sum():
		return fmt.Sprintf("%s: take it back with meridian undo %d, or all changes since with meridian rollback %d",
			blame, e.Revision, f.good.Revision)
	case f.good.Controls.Len() < f.bad.Controls.Len():
		return blame + ": take it back with meridian undrain, or meridian lift for a share or forced state"
	}
	return blame + ": reverse that change"
}

// lastRevision returns the audit entry of a state's revision, if it has one.
func lastRevision(s *policy.State) (e auditlog.Entry, found bool) {
	if s.AuditHead == nil {
		return e, false
	}

	s.Audit.Descend(auditlog.Key(s.AuditHead.Seq), func(_ string, r auditlog.Record) bool {
		var err error
		e, err = r.Decode()
		found = err == nil && e.Revision == s.Revision
		return e.Revision == 0
	})
	return e, found
}
