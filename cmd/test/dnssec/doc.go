// Package dnssec signs zones, rolls keys and migrates signed zones while real validating resolvers check every answer.
// It builds a small internet in a network namespace, which needs root, and never contacts the real one.
//
// The gate runs only TestLab, and `make dnssec` runs all. Start with lab_linux_test.go.
package dnssec
