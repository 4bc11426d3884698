package client

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [ShellQuote].
func Quote(word string) string { return ShellQuote(word) }
