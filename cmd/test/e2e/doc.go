// Package e2e tests features end to end, on clusters of real processes on loopback, often together with real databases,
// nameservers and ACME clients. It uses only the binary's commands, API and DNS ports.
//
// Both tiers run a scenario once, and `make e2e` repeats it and prints percentiles. Start with
// failover_test.go. The CLI's scripts are in testdata/script.
package e2e
