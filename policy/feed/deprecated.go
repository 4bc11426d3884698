package feed

// This file keeps released names that have since been renamed.

// Deprecated: Use [RTT.ExpiresAt].
func (r RTT) Due() int64 { return r.ExpiresAt() }

// Deprecated: Use [Load.ExpiresAt].
func (l Load) Due() int64 { return l.ExpiresAt() }
