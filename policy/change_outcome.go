package policy

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Outcome is the result of applying a change. It is stored by request ID, so that a retry gets the same result and is
// not applied again.
type Outcome struct {
	Request  string        `json:"request,omitempty"`
	Index    uint64        `json:"index"`
	Revision uint64        `json:"revision,omitempty"` // the revision created
	Made     string        `json:"made,omitempty"`     // ID of the object created
	Warnings []string      `json:"warnings,omitempty"`
	Refused  *apierr.Error `json:"refused,omitempty"` // if set, nothing changed
	Replayed bool          `json:"replayed,omitempty"`

	Codes    []WarningCode `json:"codes,omitempty"`    // of the warnings that have one
	Unhashed bool          `json:"unhashed,omitempty"` // only Decision is hashed; from feature.Codes

	// Sentences holds those of the warnings. change.Apply returns an empty list instead of nil, but does not store that.
	Sentences []message.Sentence `json:"sentences,omitzero"`

	formatted []message.Text // warnings with their legacy wording
}

// Warn adds a warning. If it has a code, clients get that too.
func (o *Outcome) Warn(t message.Text) {
	o.Warnings = append(slices.Clip(o.Warnings), t.String())
	o.formatted = append(slices.Clip(o.formatted), t)
	if code := t.Reason().GetCode(); code != "" {
		o.Codes = append(slices.Clip(o.Codes), WarningCode{code, t.String()})
	}
}

// AddWarningsFrom adds the warnings of another outcome.
func (o *Outcome) AddWarningsFrom(other *Outcome) {
	o.Warnings = append(o.Warnings, other.Warnings...)
	o.formatted = append(o.formatted, other.formatted...)
	o.Codes = append(o.Codes, other.Codes...)
	o.Sentences = append(slices.Clip(o.Sentences), other.Sentences...)
}

// MayLackSentences reports whether the outcome's messages may have been written without their sentences, by an older
// leader or for a low feature level.
func (o Outcome) MayLackSentences() bool {
	if o.Refused != nil {
		return o.Sentences == nil && o.Refused.Sentences() == nil
	}
	return o.Sentences == nil && len(o.Warnings) > 0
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
	if level >= feature.Codes {
		o.Unhashed = true
		return o
	}

	legacy := map[string]string{}
	for _, t := range formatted {
		legacy[t.String()] = t.Legacy()
	}

	o.Sentences = nil
	o.Codes, o.Warnings = nil, slices.Clone(o.Warnings)
	for i, w := range o.Warnings {
		o.Warnings[i] = cmp.Or(legacy[w], w)
	}

	if o.Refused != nil {
		o.Refused = o.Refused.WithLegacyText()
	}
	return o
}

// Decision returns o without its explanations: the warnings, and all of a refusal but its kind.
func (o Outcome) Decision() Outcome {
	if !o.Unhashed {
		return o
	}

	o.Warnings, o.Codes = nil, nil
	o.Sentences = nil
	if o.Refused != nil {
		o.Refused = &apierr.Error{Kind: o.Refused.Kind}
	}
	return o
}
