// Package house tests the layout of the repository: which groups of packages may import which, which must not read a
// clock, and which top-level entries exist. It inspects the other packages with `go list` and imports none of them. The
// rules for imports are in imports_test.go.
package house
