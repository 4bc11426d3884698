package policy

import (
	"fmt"
	"slices"
)

// Amiss lists the problems of a node or cluster that need an operator's attention, as messages.
type Amiss struct {
	Warnings []string `json:"warnings,omitempty"` // all messages, the critical ones first
	Critical []string `json:"critical,omitempty"` // those that already affect answers, verdicts or changes
}

// Warn adds a problem that is not urgent.
func (a *Amiss) Warn(format string, args ...any) {
	a.Warnings = append(a.Warnings, fmt.Sprintf(format, args...))
}

// Alarm adds a critical problem.
func (a *Amiss) Alarm(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	a.Warnings = slices.Insert(a.Warnings, len(a.Critical), text)
	a.Critical = append(a.Critical, text)
}

// Spare counts how many more members the cluster can lose before it lacks a quorum. A negative number is how many
// members must come back.
type Spare struct {
	Voters   int `json:"voters"`   // Raft voters, before changes are blocked
	Vantages int `json:"vantages"` // nodes and agents that vote on health, before some verdict freezes
}

func (s Spare) String() string { return s.Changes() + "; " + s.Verdicts() }

// Changes describes how losing more voters affects changes.
func (s Spare) Changes() string { return describeTolerance(s.Voters, "voter", "changes are blocked") }

// Verdicts describes how losing more vantages affects verdicts.
func (s Spare) Verdicts() string {
	return describeTolerance(s.Vantages, "vantage", "verdicts are frozen")
}

// describeTolerance returns a sentence saying that n more members of a kind can be lost before the consequence follows.
func describeTolerance(n int, kind, consequence string) string {
	switch {
	case n < 0:
		return fmt.Sprintf("%s until %s can be reached", consequence, plural(-n, "more "+kind))
	case n == 0:
		return fmt.Sprintf("if one more %s is lost, %s", kind, consequence)
	}
	return fmt.Sprintf("can lose %s (beyond that, %s)", plural(n, "more "+kind), consequence)
}
