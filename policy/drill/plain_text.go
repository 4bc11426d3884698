package drill

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// These functions take and return strings. change.Apply uses their counterparts, whose messages keep their codes.

// Failure is like FailureText, but returns a string.
func Failure(s *policy.State, p *policy.DrillPlan) string { return FailureText(s, p).String() }

// Busy is like BusyText, but returns a string.
func Busy(s *policy.State, id string) string { return BusyText(s, id).String() }

// Windows is like WindowsText, but returns a string.
func Windows(p *policy.DrillPlan, now int64) (code, problem string) {
	code, t := WindowsText(p, now)
	return code, t.String()
}

// Abort is like AbortWithMessage, but takes a string.
func Abort(s *policy.State, r policy.Drill, now int64, problem string) Transition {
	return AbortWithMessage(s, r, now, message.Raw(problem))
}

// Refused is like RejectStep, but takes a string.
func Refused(s *policy.State, r policy.Drill, now int64, step int, problem string) Transition {
	return RejectStep(s, r, now, step, message.Raw(problem))
}

// Skip is like SkipWithMessage, but takes a string.
func Skip(s *policy.State, r policy.Drill, now int64, code, problem string) policy.Drill {
	return SkipWithMessage(s, r, now, code, message.Raw(problem))
}
