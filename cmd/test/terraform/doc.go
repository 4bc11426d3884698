// Package terraform tests the provider with real OpenTofu against real nodes. `make terraform` runs both tiers.
// A query loop runs during every apply, and fails the test if a name is out of DNS for a moment.
package terraform
