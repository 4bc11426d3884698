package policy

import (
	"fmt"
	"slices"
)

// Severity says how urgent an alarm or a finding is.
type Severity string

// The severities, from the least urgent.
const (
	SeverityNote     Severity = "note"     // a risk that affects nothing yet, and changes no exit code
	SeverityWarning  Severity = "warning"  // needs attention, but not at once
	SeverityCritical Severity = "critical" // already affects clients, verdicts or changes
)

// Alarm is one problem of a node or cluster.
type Alarm struct {
	Code     string   `json:"code"` // the kind of cause, such as "disk-low"
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`
	Members  []string `json:"members,omitempty"` // in a cluster's status, the members that have the problem

	// Regions and Services are those that the problem affects, if the node that raises it knows. They route its notice.
	Regions  []string `json:"-"`
	Services []string `json:"-"`
}

// Alarms lists the problems of a node or cluster that need an operator's attention.
type Alarms struct {
	Warnings []string `json:"warnings,omitempty"` // all messages but the notes, the critical ones first
	Critical []string `json:"critical,omitempty"` // those that already affect answers, verdicts or changes
	Coded    []Alarm  `json:"alarms,omitempty"`   // all of them, and the notes
}

// Raise adds an alarm.
func (a *Alarms) Raise(alarm Alarm) {
	a.Coded = append(a.Coded, alarm)
	switch alarm.Severity {
	case SeverityCritical:
		a.Warnings = slices.Insert(a.Warnings, len(a.Critical), alarm.Text)
		a.Critical = append(a.Critical, alarm.Text)
	case SeverityWarning:
		a.Warnings = append(a.Warnings, alarm.Text)
	}
}

// RaiseCritical adds a critical problem. Receivers get one alert for each code.
func (a *Alarms) RaiseCritical(code, format string, args ...any) {
	a.Raise(Alarm{Code: code, Severity: SeverityCritical, Text: fmt.Sprintf(format, args...)})
}

// RaiseWarning adds a problem that is not urgent.
func (a *Alarms) RaiseWarning(code, format string, args ...any) {
	a.Raise(Alarm{Code: code, Severity: SeverityWarning, Text: fmt.Sprintf(format, args...)})
}

// RaiseNote adds a risk that affects nothing yet.
func (a *Alarms) RaiseNote(code, format string, args ...any) {
	a.Raise(Alarm{Code: code, Severity: SeverityNote, Text: fmt.Sprintf(format, args...)})
}
