// Package terraform tests the provider with real OpenTofu against real nodes. `make test-all` runs a short form, and `make
// terraform` the whole.
package terraform
