package harness

import (
	"testing"
	"time"
)

// Poll calls fn until it returns nil. After limit, it returns the last error.
func Poll(limit time.Duration, fn func() error) error {
	deadline := time.Now().Add(limit)
	for {
		err := fn()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// Eventually polls until fn returns nil. After limit, it fails the test with what and the last error.
func Eventually(t *testing.T, limit time.Duration, what string, fn func() error) {
	t.Helper()
	if err := Poll(limit, fn); err != nil {
		t.Fatalf("%s: not within %v: %v", what, limit, err)
	}
}
