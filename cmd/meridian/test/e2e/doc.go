// Package e2e tests features end to end, on clusters of real processes on loopback, often together with real databases,
// nameservers and ACME clients. It uses only the binary's commands, API and DNS ports.
//
// `make test-all` runs most scenarios once, and `make e2e` repeats all of them and prints percentiles. Start with
// failover_test.go. The CLI's scripts are in testdata/script.
package e2e
