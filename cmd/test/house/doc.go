// Package house tests the layout of the repository: which packages may import
// which, which must not read a clock, and which top-level entries exist. It
// inspects the other packages with `go list` and imports none of them. The allowed imports
// are in imports_*_test.go, and house_test.go checks them.
package house
