package raftstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"
)

// ErrDeleted means that raft.db was deleted or replaced while it was open. Writes to it still succeed, but no later
// process would find them.
var ErrDeleted = errors.New("this node's Raft log was deleted or replaced while the node was running")

// newPresenceCheck returns a function that returns ErrDeleted once path no longer leads to the file that it does now.
func newPresenceCheck(path string) (func() error, error) {
	opened, err := os.Stat(path)
	if err != nil {
		return nil, err
	}

	return func() error {
		found, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) || (err == nil && !os.SameFile(opened, found)) {
			return ErrDeleted
		}
		return nil
	}, nil
}

// watchLogFile notices a deleted log while nothing is written to it, until ctx is done.
func (s *Store) watchLogFile(ctx context.Context, inst *instance) {
	tick := time.NewTicker(s.cfg.WatchInterval)
	defer tick.Stop()

	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}

		if _, err := await(ctx, inst, func() (any, error) { return nil, inst.guard.present() }); errors.Is(err, ErrDeleted) {
			inst.guard.poison(err)
		}
	}
}
