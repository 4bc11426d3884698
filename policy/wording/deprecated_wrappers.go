// Package wording describes activity for people: who did what, with token names in place of their IDs. Its text is only
// for display, and must never be stored in the state. Start reading at [Control].
package wording

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/apierr"
)

// Plain returns text.
//
// Deprecated: Messages are plain where they arise.
func Plain(text string) string { return text }

// Problems returns a copy of list.
//
// Deprecated: Messages are plain where they arise.
func Problems(list []apierr.Problem) []apierr.Problem { return slices.Clone(list) }

// Error returns a copy of e, or nil for nil.
//
// Deprecated: Messages are plain where they arise.
func Error(e *apierr.Error) *apierr.Error {
	if e == nil {
		return nil
	}
	c := *e
	c.Problems = slices.Clone(e.Problems)
	return &c
}
