package policy

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Warn adds a warning. If it has a code, clients get that too.
func (o *Outcome) Warn(t message.Text) {
	o.Warnings = append(slices.Clip(o.Warnings), t.String())
	o.formatted = append(slices.Clip(o.formatted), t)
	if code := t.Reason().GetCode(); code != "" {
		o.Codes = append(slices.Clip(o.Codes), WarningCode{code, t.String()})
	}
}

// WarnOf adds the warnings of another outcome.
func (o *Outcome) WarnOf(other *Outcome) {
	o.Warnings = append(o.Warnings, other.Warnings...)
	o.formatted = append(o.formatted, other.formatted...)
	o.Codes = append(o.Codes, other.Codes...)
}

// WarningCode pairs a warning with the code by which programs recognize it.
type WarningCode struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

// Stored returns the outcome in the form that a state at the given feature level stores.
func (o Outcome) Stored(level int) Outcome {
	formatted := o.formatted
	o.formatted = nil
	if level >= FeatureCodes {
		o.Unhashed = true
		return o
	}
	legacy := map[string]string{}
	for _, t := range formatted {
		legacy[t.String()] = t.Legacy()
	}
	o.Codes, o.Warnings = nil, slices.Clone(o.Warnings)
	for i, w := range o.Warnings {
		o.Warnings[i] = cmp.Or(legacy[w], w)
	}
	if e := o.Refused; e != nil {
		o.Refused = &Error{Kind: e.Kind, Message: e.Summary().Legacy(), Problems: slices.Clone(e.Problems)}
		for i, p := range e.Problems {
			p.Message, p.Code, p.text = p.Text().Legacy(), "", message.Text{}
			o.Refused.Problems[i] = p
		}
	}
	return o
}

// Decision returns o without its explanations: the warnings, and all of a refusal but its kind.
func (o Outcome) Decision() Outcome {
	if !o.Unhashed {
		return o
	}
	if o.Warnings, o.Codes = nil, nil; o.Refused != nil {
		o.Refused = &Error{Kind: o.Refused.Kind}
	}
	return o
}
