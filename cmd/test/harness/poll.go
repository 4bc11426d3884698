package harness

import (
	"fmt"
	"testing"
	"time"
)

// The bounds of the pause between two calls of a polled function.
const (
	minPause = 20 * time.Millisecond
	maxPause = 500 * time.Millisecond
)

// Poll calls fn until it returns nil. After limit, it returns an error that wraps the last one. Its words
// tell testrun that the test has timed out.
//
// It pauses for twice as long as the last call took. Otherwise a function that starts a program would take a whole core
// from the nodes that it waits for.
func Poll(limit time.Duration, fn func() error) error {
	deadline := time.Now().Add(limit)
	for {
		start := time.Now()
		err := fn()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("not within %v: %w", limit, err)
		}

		time.Sleep(min(max(2*time.Since(start), minPause), maxPause))
	}
}

// Eventually polls until fn returns nil. After limit, it fails the test with what and the last error.
func Eventually(t *testing.T, limit time.Duration, what string, fn func() error) {
	t.Helper()
	if err := Poll(limit, fn); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}
