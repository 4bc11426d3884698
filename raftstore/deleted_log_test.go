package raftstore

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestDeletedLogAcknowledgesNothing(t *testing.T) {
	t.Parallel()
	for name, idle := range map[string]bool{"at a write": false, "while idle": true} {
		lost := make(chan error, 1)
		nd := newCluster(t, 1, func(_ int, c *Config) {
			c.OnLost = func(err error) { lost <- err }
			c.LeaderWait = 100 * time.Millisecond
			if !idle {
				c.WatchInterval = time.Hour
			}
		}).nodes[0]

		if err := os.RemoveAll(nd.cfg.Dir); err != nil {
			t.Fatal(err)
		}
		if !idle {
			if _, err := nd.store.Propose(t.Context(), putMember("", "m")); err == nil {
				t.Fatalf("%s: the write was acknowledged", name)
			}
		}

		eventually(t, name+": the loss to be reported", func() bool { return len(lost) > 0 })
		if err := <-lost; !errors.Is(err, ErrDeleted) {
			t.Errorf("%s: OnLost got %v, want %v", name, err, ErrDeleted)
		}
	}
}
