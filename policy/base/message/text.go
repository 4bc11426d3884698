// Package message formats the text that change.Apply may store: refusals, warnings and the reasons in objects. It
// imports no other package of Meridian. Start reading at [Text].
//
// From feature level 12, such text is only an explanation. The state hash covers the decision, as a Reason, and the
// wording is free to change. Below that level the text itself is hashed, so it must stay as earlier releases wrote it.
// A Text therefore has two wordings: the one in the source, and a legacy one that comes from legacyFormats.
//
// Most code never sees this package, because apierr.Errorf and Problems.Add use it. Pass an error or a Text to them as
// an argument, not its string, which has lost the legacy wording.
package message

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Reason is a decision without its wording. Codes are part of the state and the API: never rename or reuse one.
type Reason struct {
	Code  string   `json:"code"`
	Args  []string `json:"args,omitempty"`  // names, numbers and users' own text
	Cause *Reason  `json:"cause,omitempty"` // of a nested message
}

// GetCode returns the code, or "" if r is nil.
func (r *Reason) GetCode() string {
	if r == nil {
		return ""
	}
	return r.Code
}

// Text is a formatted message. The zero Text is empty.
type Text struct {
	plain  string
	legacy string // "" if it is the same
	reason *Reason
}

// String returns the wording in the source.
func (t Text) String() string { return t.plain }

// OneLine is like String, but puts a refusal and its problems on one line: "summary: first; second".
func (t Text) OneLine() string {
	summary, problems, ok := strings.Cut(t.plain, "\n")
	if !ok {
		return summary
	}
	return summary + ": " + strings.ReplaceAll(problems, "\n", "; ")
}

// Legacy returns the wording that feature levels below 12 store.
func (t Text) Legacy() string { return cmp.Or(t.legacy, t.plain) }

// Reason returns the reason, or nil if the message has no code.
func (t Text) Reason() *Reason { return t.reason }

// Empty reports whether there is no message.
func (t Text) Empty() bool { return t.plain == "" }

// WithReason returns t with another reason.
func (t Text) WithReason(r *Reason) Text {
	t.reason = r
	return t
}

// Raw returns a Text for a string that is already formatted, such as one from the state.
func Raw(s string) Text { return Text{plain: s} }

// Constant is like Sprintf without arguments, for a string that is not a format.
func Constant(s string) Text { return Text{plain: s, legacy: legacyFormats[s]} }

// Sprintf is like fmt.Sprintf, but also formats the legacy wording, of its own format and of any Text or error in args.
func Sprintf(format string, args ...any) Text {
	return Text{plain: fmt.Sprintf(format, args...), legacy: formatLegacy(format, args)}
}

// maxArg is how many characters of an argument a Reason keeps.
const maxArg = 256

// Coded is like Sprintf, but adds a Reason. A Text or an error in args becomes its cause. The other args are hashed in
// their order, so they must not hold prose; wrap any that does with Raw.
func Coded(code, format string, args ...any) Text {
	r := &Reason{Code: code}
	for _, arg := range args {
		if t, ok := asText(arg); ok {
			r.Cause = cmp.Or(t.reason, r.Cause)
		} else {
			r.Args = append(r.Args, fmt.Sprintf("%.*s", maxArg, strings.ToValidUTF8(fmt.Sprint(arg), "")))
		}
	}
	return Sprintf(format, args...).WithReason(r)
}

// Errorf is like fmt.Errorf, but the error keeps its legacy wording.
func Errorf(format string, args ...any) error {
	return &textError{fmt.Errorf(format, args...), formatLegacy(format, args)}
}

// textError is an error with its legacy wording.
type textError struct {
	error
	legacy string
}

func (e *textError) Unwrap() error { return e.error }
func (e *textError) Text() Text    { return Text{plain: e.Error(), legacy: e.legacy} }

// Of returns an error's message. It finds the legacy wording even inside fmt.Errorf's %w.
func Of(err error) Text {
	if e, ok := err.(interface{ Text() Text }); ok {
		return e.Text()
	}

	t := Raw(err.Error())
	if wrapped := errors.Unwrap(err); wrapped != nil {
		inner := Of(wrapped)
		t.reason = inner.reason
		if inner.legacy != "" {
			t.legacy = strings.Replace(t.plain, inner.plain, inner.legacy, 1)
		}
	}
	return t
}

// Join is like strings.Join.
func Join(list []Text, sep string) Text {
	plain, old := make([]string, len(list)), make([]string, len(list))
	for i, t := range list {
		plain[i], old[i] = t.plain, t.Legacy()
	}
	return Text{plain: strings.Join(plain, sep), legacy: strings.Join(old, sep)}
}

// asText returns the Text of a format argument that is an error or a Text.
func asText(arg any) (t Text, ok bool) {
	if err, ok := arg.(error); ok {
		return Of(err), true
	}
	t, ok = arg.(Text)
	return t, ok
}

// formatLegacy returns the legacy wording of a message, or "" if it has only one wording.
func formatLegacy(format string, args []any) string {
	old, differs := legacyFormats[format]
	for i, arg := range args {
		if t, ok := asText(arg); ok && t.legacy != "" {
			args, differs = slices.Clone(args), true
			args[i] = errors.New(t.legacy) // suits %w as well as %s and %v
		}
	}

	if !differs {
		return ""
	}
	return fmt.Errorf(cmp.Or(old, format), args...).Error()
}
