package backup

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Lock.DeriveKey].
func (l *Lock) Key(passphrase string) (*Key, error) { return l.DeriveKey(passphrase) }
