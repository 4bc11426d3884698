package wording

import "github.com/meridian-gtm/meridian/policy"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [WithTokenNames].
func Named(s *policy.State, text string) string { return WithTokenNames(s, text) }
