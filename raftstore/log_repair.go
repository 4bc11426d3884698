package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// repairLog repairs a log whose entries or raft snapshot are damaged or missing. Their effects are in the node's
// current state, which comes from the journal after a start. repairLog writes that state as a raft snapshot, and
// deletes the entries that it covers.
//
// The node has promised to keep any entry beyond that state, so if one of those is damaged, repairLog returns
// errLogLost. A single-node cluster has made no promises to others, and continues with the entries that can be read.
func (s *Store) repairLog(d disk, snaps raft.SnapshotStore, trans raft.Transport) error {
	first, err := d.FirstIndex()
	if err != nil {
		return err
	}

	last, err := d.LastIndex()
	if err != nil {
		return err
	}

	scan := logScan{id: s.cfg.ServerID, state: s.State()}
	if err := scan.loadSnapshot(snaps); err != nil {
		return err
	}

	next := max(scan.snapshotIndex, scan.state.Index) + 1
	if first == 0 {
		first = next
	}

	scan.covers = first <= next && (!scan.snapshotUnreadable || last >= scan.covered.Index)
	if first > scan.covered.Index+1 { // the raft snapshot before the log is missing
		scan.lastDamaged, scan.votersUnknown = first-1, true
	}

	for i := first; i <= max(last, scan.state.Index); i++ {
		if err := scan.scanEntry(d, i); err != nil {
			return err
		}
	}

	if !scan.snapshotUnreadable && scan.lastDamaged <= scan.snapshotIndex { // a snapshot covers all damaged entries
		return d.DeleteRange(first, scan.lastDamaged)
	}
	if !scan.covers || scan.covered.Term == 0 || ((scan.termGuessed || scan.votersUnknown) && !scan.isSingleNode()) {
		return fmt.Errorf("%w: log entry %d is damaged and cannot be recovered from this node's other files", errLogLost, scan.lastDamaged)
	}
	if scan.covered.ConfigurationIndex == 0 { // a single-node cluster
		scan.covered.Configuration.Servers = []raft.Server{{ID: raft.ServerID(scan.id), Address: raft.ServerAddress(s.cfg.LocalAddr)}}
		scan.covered.ConfigurationIndex = scan.covered.Index
	}

	sink, err := snaps.Create(1, scan.covered.Index, scan.covered.Term, scan.covered.Configuration, scan.covered.ConfigurationIndex, trans)
	if err != nil {
		return err
	}
	if err := change.WriteState(sink, scan.state); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}

	s.log.Warn("Raft's files were damaged; recovering from the journal", "entry", scan.lastDamaged, "index", scan.state.Index)
	return d.DeleteRange(first, scan.covered.Index)
}

// logScan holds the progress of reading a possibly damaged log.
type logScan struct {
	id                 string
	state              *policy.State
	snapshotIndex      uint64            // index of the newest readable raft snapshot
	snapshotUnreadable bool              // the newest raft snapshot is unreadable, so a new one is needed
	covered            raft.SnapshotMeta // the last entry whose effects state includes
	covers             bool              // state covers the log up to the last entry read
	termGuessed        bool              // covered.Term comes from an earlier entry
	lastDamaged        uint64            // index of the last damaged entry
	votersUnknown      bool              // a damaged or missing entry may have changed the voters

	validated change.ValidationCache
}

// loadSnapshot reads the newest raft snapshot, and adopts its state if that is newer than the node's.
func (scan *logScan) loadSnapshot(snaps raft.SnapshotStore) error {
	list, err := snaps.List()
	if err != nil || len(list) == 0 {
		return err
	}

	scan.covered = *list[0]
	_, r, err := snaps.Open(scan.covered.ID)
	if err == nil {
		var s *policy.State
		if s, err = change.ReadState(r); err == nil && scan.state.Position().Before(s.Position()) {
			scan.state = s
		}
		_ = r.Close()
	}

	scan.snapshotUnreadable = err != nil
	if !scan.snapshotUnreadable {
		scan.snapshotIndex = scan.covered.Index
	}
	return nil
}

// isSingleNode reports whether this node is the state's only member, apart from agents.
func (scan *logScan) isSingleNode() bool {
	for id, other := range scan.state.Members.All {
		if id != scan.id && !other.Agent {
			return false
		}
	}
	return scan.state.Members.Has(scan.id)
}

// scanEntry reads the next entry and updates the scan, rewriting the entry if only its header is damaged.
func (scan *logScan) scanEntry(d disk, index uint64) error {
	var l raft.Log
	err := d.GetLog(index, &l)
	if errors.Is(err, errChecksum) && repairHeader(&l, index, scan.covered.Term) {
		err = d.StoreLogs([]*raft.Log{&l})
	}

	intact := err == nil
	if !intact {
		if !isRepairable(err) {
			return err
		}
		scan.lastDamaged = index
	}

	if index <= scan.snapshotIndex {
		return nil
	}
	if !intact && (l.Type != raft.LogCommand || !errors.Is(err, errChecksum)) {
		scan.votersUnknown = true
	}

	if index > scan.state.Index && (!intact || l.Type == raft.LogCommand) {
		switch {
		case !scan.isSingleNode():
			scan.covers = false
		case intact:
			if scan.state, _, err = applyEntry(&scan.validated, scan.state, &l); err != nil {
				return err
			}
		}
	}

	if !scan.covers {
		return nil
	}

	scan.covered.Index, scan.termGuessed = index, !intact
	if intact {
		scan.covered.Term = l.Term
		if l.Type == raft.LogConfiguration {
			scan.covered.Configuration = raft.DecodeConfiguration(l.Data)
			scan.covered.ConfigurationIndex = index
			scan.votersUnknown = false
		}
	}
	return nil
}

// repairHeader restores an entry's damaged index, term or type, by trying their few possible values against the
// checksum. It reports whether it succeeded.
func repairHeader(l *raft.Log, index, prevTerm uint64) bool {
	for _, term := range []uint64{l.Term, prevTerm} {
		for kind := raft.LogCommand; kind <= raft.LogConfiguration; kind++ {
			if bytes.Equal(l.Extensions, checksum(&raft.Log{Index: index, Term: term, Type: kind, Data: l.Data})) {
				l.Index = index
				l.Term = term
				l.Type = kind
				return true
			}
		}
	}
	return false
}

// isRepairable reports whether Raft failed because of the contents of its files, rather than a disk error.
func isRepairable(err error) bool {
	return errors.As(err, new(*corruptEntryError)) || errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, errLogLost) ||
		strings.Contains(err.Error(), "failed to load any existing snapshots") // Raft's wording
}
