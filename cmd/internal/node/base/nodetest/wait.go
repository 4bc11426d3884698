package nodetest

import (
	"context"
	"sync"
	"testing"
	"time"
)

// Patience is how long tests wait for something that must happen. Under the race detector, beside other packages' tests,
// a cluster of five can take over a minute to settle.
const Patience = 3 * time.Minute

// Eventually polls f until it returns true, and fails the test if that takes too long. what describes the condition.
func Eventually(t *testing.T, what string, f func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()

	late := time.After(Patience)
	for !f() {
		select {
		case <-tick.C:
		case <-late:
			t.Fatalf("%s: not within %v", what, Patience)
		}
	}
}

// Must fails the test if err is not nil.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// RunInBackground runs r until stop is called or the test ends.
func RunInBackground(t *testing.T, r interface{ Run(context.Context) error }) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx) }()

	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return stop
}
