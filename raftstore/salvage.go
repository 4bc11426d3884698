package raftstore

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// SalvagedLog holds the state salvaged from a node whose cluster is lost. It keeps the log locked until it is closed.
type SalvagedLog struct {
	// State includes every readable log entry. Whether the last ones were committed is unknown, but every write that
	// this node acknowledged is among them.
	State *policy.State
	Last  uint64 // index of the last entry in the log
	Short error  // why the log could not be read to its end, or nil
	disk  disk
}

// Salvage reads all that it can from Raft's files, committed or not, starting from the journal's state, which may be
// nil. Raft must not be open.
func Salvage(dir string, journal *policy.State, log *slog.Logger) (*SalvagedLog, error) {
	scan := logScan{state: journal}
	if journal == nil {
		scan.state = policy.NewState()
	}

	r := new(SalvagedLog)
	r.Short = catchPanic(func() error {
		if _, err := os.Stat(filepath.Join(dir, logFileName)); err != nil { // opening would create it
			return err
		}

		var err error
		if r.disk, err = openDisk(dir); err != nil {
			return err
		}
		if r.Last, err = r.disk.LastIndex(); err != nil {
			return err
		}
		return scan.replay(dir, r.disk, r.Last, r.Last, log)
	})
	if errors.Is(r.Short, errLocked) || apierr.KindOf(r.Short) == apierr.Unsupported {
		r.Close()
		return nil, r.Short
	}
	if _, err := os.Stat(dir); err == nil && r.disk == nil { // the raft snapshots may be intact
		_ = scan.replay(dir, nil, 0, 0, log)
	}

	r.State, r.Last = scan.state, max(r.Last, scan.state.Index)
	return r, nil
}

// Stopped reports whether State ends before an entry whose applying panics.
func (r *SalvagedLog) Stopped() bool { return errors.As(r.Short, new(*applyPanic)) }

// Close unlocks the log.
func (r *SalvagedLog) Close() {
	if r.disk != nil {
		_ = catchPanic(r.disk.Close)
		r.disk = nil
	}
}

// BootstrapFromState creates the Raft directory of a new single-node cluster whose initial state is s.
func BootstrapFromState(dir, id, addr string, s *policy.State, log *slog.Logger) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	snaps, err := openSnapshots(dir, newRaftLogger(log))
	if err != nil {
		return err
	}

	_, trans := raft.NewInmemTransport(raft.ServerAddress(addr))
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(id), Address: raft.ServerAddress(addr)}
	sink, err := snaps.Create(1, s.Index, 1, raft.Configuration{Servers: []raft.Server{self}}, s.Index, trans)
	if err != nil {
		return err
	}
	if err := change.WriteState(sink, s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// CreateLog creates the Raft directory of a server that has just been given its ID, and so has never voted.
func CreateLog(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	d, err := openDisk(dir)
	if err != nil {
		return err
	}
	return d.Close()
}

// CopyVotes creates a Raft directory with an empty log, and with the term and the last vote of the one at from. Its
// server may keep its ID, because it cannot vote twice in a term. Raft must not be open.
func CopyVotes(from, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}

	return catchPanic(func() (err error) {
		old, err := openDisk(from)
		if err != nil {
			return err
		}
		defer func() { _ = old.Close() }()

		empty, err := openDisk(to)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, empty.Close()) }()

		for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} { // as the library stores them
			value, err := old.Get([]byte(key))
			if err == nil {
				err = empty.Set([]byte(key), value)
			}
			if err != nil && !isKeyNotFound(err) {
				return err
			}
		}
		return nil
	})
}
