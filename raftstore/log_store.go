package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// disk is the durable store for Raft's log and votes.
type disk interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// errLocked means that another process has raft.db open.
var errLocked = errors.New("another process has raft.db open; only one meridian may run on a data directory")

// logFileName is the name of the file that holds Raft's log and votes.
const logFileName = "raft.db"

// openDisk validates and opens raft.db in dir, creating it if necessary.
func openDisk(dir string) (disk, error) {
	path := filepath.Join(dir, logFileName)
	if err := validateBoltFile(path); err != nil {
		return nil, err
	}

	b, err := raftboltdb.New(raftboltdb.Options{
		Path: path,
		BoltOptions: &bbolt.Options{
			Timeout:        time.Second, // for the file lock, so that a second process fails fast
			NoFreelistSync: true,
			FreelistType:   bbolt.FreelistMapType,
		},
		NoSync: false, // must stay false: losing a vote or entry breaks Raft's guarantees
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, errLocked
	}

	return logFile{b}, err
}

// logFile is raft.db with a checksum on each log entry, because bbolt's pages have none. The checksum is put in
// Extensions when the entry is first stored, and is replicated with it. An entry without one was stored by an early
// release, and is accepted as it is, unless its neighbours have one.
type logFile struct{ *raftboltdb.BoltStore }

// corruptEntryError reports a log entry that is damaged or missing.
type corruptEntryError struct {
	index uint64
	cause error
}

func (e *corruptEntryError) Error() string {
	return fmt.Sprintf("entry %d of the log is damaged: %v", e.index, e.cause)
}

func (e *corruptEntryError) Unwrap() error { return e.cause }

var errChecksum = errors.New("the log entry's contents do not match its checksum")

// GetLog reads an entry and verifies its checksum. After errChecksum, l holds the entry as it was read.
func (f logFile) GetLog(index uint64, l *raft.Log) error {
	err := f.BoltStore.GetLog(index, l)
	switch {
	case errors.Is(err, raft.ErrLogNotFound), errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return err
	case err != nil: // any other error comes from decoding
		return &corruptEntryError{index, err}
	case l.Index != index || !checksumOK(l) || f.lostChecksum(l):
		return &corruptEntryError{index, errChecksum}
	}
	return nil
}

// lostChecksum reports whether damage has hidden an entry's checksum: it has none, although the previous entry of its
// term and the next entry do. Early releases stored whole runs of entries without one.
func (f logFile) lostChecksum(l *raft.Log) bool {
	if hasChecksum(l) {
		return false
	}
	var prev, next raft.Log
	return f.BoltStore.GetLog(l.Index-1, &prev) == nil && prev.Term == l.Term && hasChecksum(&prev) &&
		f.BoltStore.GetLog(l.Index+1, &next) == nil && hasChecksum(&next)
}

// StoreLogs stores entries, adding checksums to new ones and verifying those of replicated ones.
func (f logFile) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if len(l.Extensions) == 0 {
			l.Extensions = checksum(l)
		} else if !checksumOK(l) {
			return fmt.Errorf("rejected a damaged log entry (%d) from another node: %w", l.Index, errChecksum)
		}
	}
	return f.BoltStore.StoreLogs(logs)
}

// checksumTag is the first byte of an Extensions field that holds a CRC-32C.
const checksumTag = 1

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum returns the Extensions field for an entry: checksumTag, and the CRC-32C of its index, term, type and data.
func checksum(l *raft.Log) []byte {
	head := binary.BigEndian.AppendUint64(make([]byte, 0, 17), l.Index)
	head = append(binary.BigEndian.AppendUint64(head, l.Term), byte(l.Type))
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, l.Data)
	return binary.BigEndian.AppendUint32([]byte{checksumTag}, sum)
}

// hasChecksum reports whether an entry's Extensions field holds a checksum.
func hasChecksum(l *raft.Log) bool { return len(l.Extensions) == 5 && l.Extensions[0] == checksumTag }

// checksumOK reports whether an entry matches its checksum, or has none.
func checksumOK(l *raft.Log) bool { return !hasChecksum(l) || bytes.Equal(l.Extensions, checksum(l)) }
