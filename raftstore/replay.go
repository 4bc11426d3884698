package raftstore

import (
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
)

// ReplayLog rebuilds the state at an index from Raft's files, to replace a damaged journal. Raft must not be open, and the
// index must be known to be committed. from is an earlier state to start from, or nil. After an error, the returned
// state is as far as the replay got.
func ReplayLog(dir string, from *policy.State, index uint64, log *slog.Logger) (*policy.State, error) {
	scan := logScan{state: from}
	if from == nil {
		scan.state = policy.NewState()
	}
	if _, err := os.Stat(filepath.Join(dir, logFileName)); err != nil { // opening would create it
		return scan.state, err
	}

	err := catchPanic(func() error {
		d, err := openDisk(dir)
		if err != nil {
			return err
		}
		defer func() { _ = d.Close() }()
		return scan.replay(dir, d, index, math.MaxUint64, log)
	})
	return scan.state, err
}

// progressInterval is the time between the log lines of a slow replay.
const progressInterval = 2 * time.Second

// replay advances the state from the newest raft snapshot and the log, until it reaches index or has applied entry
// last.
func (scan *logScan) replay(dir string, d disk, index, last uint64, log *slog.Logger) error {
	snaps, err := openSnapshots(dir, newRaftLogger(log))
	if err != nil {
		return err
	}
	if err := scan.loadSnapshot(snaps); err != nil {
		return err
	}

	logged := time.Now()
	for i := max(scan.snapshotIndex, scan.state.Index) + 1; scan.state.Index < index && i <= last; i++ {
		if time.Since(logged) >= progressInterval {
			logged = time.Now()
			log.Info("this node is still replaying Raft's log", "index", i)
		}

		var l raft.Log
		if err := d.GetLog(i, &l); err != nil {
			return fmt.Errorf("reading entry %d of the log: %w", i, err)
		}
		if l.Type != raft.LogCommand {
			continue
		}

		next, _, err := applyEntry(&scan.validated, scan.state, &l)
		if err != nil {
			return err
		}
		scan.state = next
	}

	return nil
}
