// Package terraform tests the provider with real OpenTofu against real nodes. `make test-all` runs a short form, and `make
// terraform` the whole. A query loop runs during every apply, and fails the test if a name is out of DNS for a moment.
package terraform
