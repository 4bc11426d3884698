package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// NewError returns an Error with a formatted message.
func NewError(kind Kind, t message.Text, problems ...Problem) *Error {
	return &Error{Kind: kind, Message: t.String(), Problems: problems, text: keepIfReworded(t)}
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
	c.Message, c.text = t.String(), keepIfReworded(t)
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

// AddCoded is like Add, but also sets the code by which programs recognize the problem.
func (p *Problems) AddCoded(code, pointer, format string, args ...any) {
	p.Append(Problem{Pointer: pointer, Code: code}.WithText(message.Sprintf(format, args...)))
}

// Text returns Message as a Text.
func (p Problem) Text() message.Text { return textOf(p.Message, p.text) }

// WithText returns p with another message.
func (p Problem) WithText(t message.Text) Problem {
	p.Message, p.text = t.String(), keepIfReworded(t)
	return p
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
