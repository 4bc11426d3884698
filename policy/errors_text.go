package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// NewError returns an Error with a formatted message.
func NewError(kind Kind, t message.Text, problems ...Problem) *Error {
	return &Error{Kind: kind, Message: t.String(), Problems: problems, text: reworded(t)}
}

// WithCode sets the code and returns e.
func (e *Error) WithCode(code string) *Error {
	e.Code = code
	return e
}

// GetCode returns the code, even of a refusal from an older node. It is "" if there is none.
func (e *Error) GetCode() string { return cmp.Or(e.Code, message.LegacyCode(e.Message)) }

// Summary returns Message as a Text.
func (e *Error) Summary() message.Text { return textOf(e.Message, e.text) }

// WithSummary returns a copy of e with another message.
func (e *Error) WithSummary(t message.Text) *Error {
	c := *e
	c.Message, c.text = t.String(), reworded(t)
	return &c
}

// Text is like Error, but returns a Text. Its reason is the kind, with the names of the broken rules.
func (e *Error) Text() message.Text {
	reason := &Reason{Code: string(e.Kind)}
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

// addCoded is like Add, for a problem that programs act on.
func (p *Problems) addCoded(code, pointer, format string, args ...any) {
	p.Append(Problem{Pointer: pointer, Code: code}.WithText(message.Sprintf(format, args...)))
}

// Text returns Message as a Text.
func (p Problem) Text() message.Text { return textOf(p.Message, p.text) }

// WithText returns p with another message.
func (p Problem) WithText(t message.Text) Problem {
	p.Message, p.text = t.String(), reworded(t)
	return p
}

// reworded returns t if it has a legacy wording, and the zero Text if its string says it all.
func reworded(t message.Text) message.Text {
	if t.Legacy() == t.String() {
		return message.Text{}
	}
	return t.WithReason(nil)
}

// textOf returns t, unless the exported field that it belongs to has been set to something else.
func textOf(field string, t message.Text) message.Text {
	if t.String() != field {
		return message.Raw(field)
	}
	return t
}
