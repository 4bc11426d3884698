// Package alarm declares every alarm of a node or cluster: its code and severity, who hears of it, what it means and what
// to do about it. Alarms are raised only through a [Kind] of this package, from which `make docs` also writes the
// manual's reference. To add one, declare it in table.go.
//
// What is wrong for clients is a finding instead, and is declared in policy/views/assess.
package alarm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// UsualDelay is how long most alarms must last before receivers hear of them.
const UsualDelay = 30 * time.Second

// An Audience says who hears of an alarm.
type Audience int

// The audiences.
const (
	Readers   Audience = iota // those who read the cluster's status
	Receivers                 // receivers too, unless the alarm is raised in its mild form
	OwnEvent                  // receivers get an event of another kind in its place
)

// An EdgeRule says what becomes of an alarm that an edge raises. Some edges are always down, so few of their problems are
// urgent.
type EdgeRule int

// The rules for edges.
const (
	Lowered      EdgeRule = iota // it is at most a warning, and no receiver hears of it
	WrongAnswers                 // it is a warning that receivers get, as they do for a dead edge
	AsOnVoters                   // it keeps its severity and its audience
)

// A Kind is one row of the table of alarms.
type Kind struct {
	Code         string
	Severity     policy.Severity
	MildSeverity policy.Severity // of its mild form, if it has one

	Audience  Audience
	Delay     time.Duration // before receivers hear of it, if that is shorter than UsualDelay
	Immediate bool          // they hear of it without any delay
	HoldsBack bool          // it makes the node fall behind, which then needs no notice of its own

	OnEdges  EdgeRule
	edgeKind *Kind    // takes its place on edges
	wrongIf  []string // limits WrongAnswers to the alarms with one of these phrases

	Meaning, Remedy string // sentences for the manual, in Markdown
}

// kinds holds the table, by code.
var kinds = map[string]*Kind{}

// declare adds a row to the table.
func declare(k Kind) *Kind {
	if kinds[k.Code] != nil {
		panic("the alarm " + k.Code + " is declared twice")
	}

	kinds[k.Code] = &k
	return &k
}

// Kinds returns the table, sorted by code.
func Kinds() []*Kind {
	return slices.SortedFunc(maps.Values(kinds), func(a, b *Kind) int { return strings.Compare(a.Code, b.Code) })
}

// Of returns the kind with a code. That of a finding, or of an alarm that only another version knows, has nothing but the
// code, so the alarm's own severity decides who hears of it.
func Of(code string) *Kind {
	if k := kinds[code]; k != nil {
		return k
	}
	return &Kind{Code: code}
}

// Mild returns the kind's mild form.
func (k *Kind) Mild() *Kind {
	mild := *k
	mild.Severity = cmp.Or(k.MildSeverity, k.Severity)
	return &mild
}

// New returns an alarm of this kind. members are those that have the problem, if it is raised on their behalf.
func (k *Kind) New(text string, members ...string) policy.Alarm {
	return policy.Alarm{Code: k.Code, Severity: k.Severity, Text: text, Members: members}
}

// Raise adds an alarm of this kind to a.
func (k *Kind) Raise(a *policy.Alarms, format string, args ...any) {
	a.Raise(k.New(fmt.Sprintf(format, args...)))
}

// Is reports whether an alarm is of this kind.
func (k *Kind) Is(a policy.Alarm) bool { return a.Code == k.Code }

// In reports whether one of the alarms is of this kind.
func (k *Kind) In(list []policy.Alarm) bool { return slices.ContainsFunc(list, k.Is) }

// Hold returns how long an alarm of this kind must last before receivers hear of it.
func (k *Kind) Hold() time.Duration {
	if k.Immediate {
		return 0
	}
	return cmp.Or(k.Delay, UsualDelay)
}

// OfEdge returns an edge's own alarm as the cluster reports it.
func OfEdge(a policy.Alarm, edge string) policy.Alarm {
	k := Of(a.Code)
	if k.edgeKind != nil {
		a.Code = k.edgeKind.Code
	}
	if k.OnEdges != AsOnVoters && a.Severity != policy.SeverityNote {
		a.Severity = policy.SeverityWarning
	}

	a.Members = []string{edge}
	return a
}

// Notifies reports whether receivers hear of an alarm in the cluster's status. They hear of any critical one, whatever
// severity this version would give it.
func Notifies(a policy.Alarm) bool {
	k := Of(a.Code)
	switch {
	case k.Audience == OwnEvent:
		return false
	case a.Severity == policy.SeverityCritical:
		return true
	case k.Audience == Receivers && a.Severity == k.Severity:
		return true
	}
	return a.Severity == policy.SeverityWarning && len(a.Members) > 0 && k.spoilsAnswers(a)
}

// spoilsAnswers reports whether an edge with an alarm of this kind gives wrong answers. Other nodes raise such an alarm as
// critical.
func (k *Kind) spoilsAnswers(a policy.Alarm) bool {
	has := func(phrase string) bool { return strings.Contains(a.Text, phrase) }
	return k.OnEdges == WrongAnswers && (k.wrongIf == nil || slices.ContainsFunc(k.wrongIf, has))
}
