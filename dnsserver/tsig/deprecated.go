package tsig

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Key.PerSecret].
func (k *Key) Each() []*Key { return k.PerSecret() }
