// Package requests judges health and steering by the share of clients' requests that fail. It has only tests. They run
// the real probers, verdicts, shedding and answers in virtual time, and know none of their rules. Start at
// compare_test.go.
package requests
