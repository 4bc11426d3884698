package dnszone

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Name.Display].
func (n Name) Both() string { return n.Display() }

// Deprecated: Use [Name.IsACMEChallenge].
func (n Name) Challenge() bool { return n.IsACMEChallenge() }
