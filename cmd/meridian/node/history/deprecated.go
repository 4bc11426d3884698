package history

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Resolution].
const Finest = Resolution

// Deprecated: Use [Retention].
const Span = Retention

// Deprecated: Use [Store.AddVerdictChange].
func (s *Store) Edge(e policy.VerdictEdge) { s.AddVerdictChange(e) }

// Deprecated: Use [Store.VerdictChanges].
func (s *Store) Edges(check string, from, to int64) ([]policy.VerdictEdge, error) {
	return s.VerdictChanges(check, from, to)
}

// Deprecated: Use [Store.AddSample].
func (s *Store) Sample(check string, ok bool, took time.Duration) { s.AddSample(check, ok, took) }
