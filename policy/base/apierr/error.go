// Package apierr defines the errors with which Meridian refuses a request or a change: a [Kind], a message, and the
// [Problems] found in the input. It knows nothing of HTTP or of the objects being validated. Start reading at [Error].
package apierr

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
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

// Error is the refusal of a request or change, with its kind and every mistake that was found.
type Error struct {
	Kind     Kind      `json:"kind"`
	Message  string    `json:"message"`
	Problems []Problem `json:"problems,omitempty"`
	Code     string    `json:"code,omitempty"`  // identifies a refusal that programs act on
	Cause    string    `json:"cause,omitempty"` // for a batch: the message of the change that was refused

	// Sentence is set if clients may say Message, or a part of it, in their own terms.
	Sentence *message.Sentence `json:"sentence,omitempty"`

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

// Errorf returns an Error of the given kind with a formatted message. It keeps the sentence of an error in args.
func Errorf(kind Kind, format string, args ...any) *Error {
	e := New(kind, message.Sprintf(format, args...))
	e.Sentence = sentenceIn(args)
	return e
}

// KindOf returns the kind of the Error in err's chain, or "" if there is none.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Kind
	}
	return ""
}

// New returns an Error with a formatted message.
func New(kind Kind, t message.Text, problems ...Problem) *Error {
	return &Error{Kind: kind, Message: t.String(), Problems: problems, text: keepIfReworded(t)}
}

// WithCode sets the code and returns e.
func (e *Error) WithCode(code string) *Error {
	e.Code = code
	return e
}

// GetCode returns the code, even of a refusal that was stored below feature level 12. It is "" if there is none.
func (e *Error) GetCode() string { return cmp.Or(e.Code, message.LegacyCode(e.Message)) }

// Summary returns Message as a Text.
func (e *Error) Summary() message.Text { return textOf(e.Message, e.text) }

// WithSummary returns a copy of e with another message.
func (e *Error) WithSummary(t message.Text) *Error {
	c := *e
	c.Message, c.text = t.String(), keepIfReworded(t)
	return &c
}

// WithLegacyText returns a copy of e as feature levels below 12 store it: in the legacy wording, and without codes.
func (e *Error) WithLegacyText() *Error {
	legacy := &Error{Kind: e.Kind, Message: e.Summary().Legacy(), Problems: slices.Clone(e.Problems)}
	for i, p := range e.Problems {
		p.Message = p.Text().Legacy()
		p.Code = ""
		p.Sentence = nil
		p.text = message.Text{}
		p.missing = ""
		legacy.Problems[i] = p
	}
	return legacy
}

// Text is like Error, but returns a Text. Its reason is the kind, with the names of the broken rules.
func (e *Error) Text() message.Text {
	reason := &message.Reason{Code: string(e.Kind)}
	var lines []message.Text
	if e.Message != "" {
		lines = append(lines, e.Summary())
	}

	for _, p := range e.Problems {
		lines = append(lines, message.Sprintf("%s%s", strings.TrimSuffix(p.String(), p.Message), p.Text()))
		if p.Rule != "" && !slices.Contains(reason.Args, p.Rule) {
			reason.Args = append(reason.Args, p.Rule)
		}
	}
	return message.Join(lines, "\n").WithReason(reason)
}

// keepIfReworded returns t without its reason if it has a distinct legacy wording, and otherwise the zero Text.
func keepIfReworded(t message.Text) message.Text {
	if t.Legacy() == t.String() {
		return message.Text{}
	}
	return t.WithReason(nil)
}

// textOf returns t if it still matches the exported message field, which callers may have overwritten, and otherwise
// the field's text.
func textOf(field string, t message.Text) message.Text {
	if t.String() != field {
		return message.Raw(field)
	}
	return t
}
