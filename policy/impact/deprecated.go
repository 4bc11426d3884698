package impact

import "github.com/meridian-gtm/meridian/policy"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [AddedUses].
func Added(before, after *policy.State) []Use { return AddedUses(before, after) }
