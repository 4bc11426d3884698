package wording

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [WithTokenNames].
func Named(s *policy.State, text string) string { return WithTokenNames(s, text) }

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
