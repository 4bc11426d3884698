package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// repairLog repairs a log whose entries or raft snapshot are damaged or missing. Their effects are in the node's
// current state, which comes from the journal after a start. repairLog writes that state as a raft snapshot, and
// deletes the entries that it covers.
//
// The node has promised to keep any entry beyond that state, so if one of those is damaged, repairLog returns
// errLogLost. A single-node cluster has made no promises to others, and continues with the entries that can be read.
func (s *Store) mend(d disk, snaps raft.SnapshotStore, trans raft.Transport) error {
	first, err := d.FirstIndex()
	if err != nil {
		return err
	}
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	m := mending{id: s.cfg.ServerID, state: s.State()}
	if err := m.begin(snaps); err != nil {
		return err
	}
	next := max(m.snapshot, m.state.Index) + 1
	if first == 0 {
		first = next
	}
	m.holds = first <= next && (!m.stale || last >= m.at.Index)
	if first > m.at.Index+1 { // the raft snapshot before the log is missing
		m.bad, m.unsure = first-1, true
	}
	for i := first; i <= max(last, m.state.Index); i++ {
		if err := m.take(d, i); err != nil {
			return err
		}
	}
	if !m.stale && m.bad <= m.snapshot { // a snapshot covers all damaged entries
		return d.DeleteRange(first, m.bad)
	}
	if !m.holds || m.at.Term == 0 || (m.guessed || m.unsure) && !m.alone() {
		return fmt.Errorf("%w: entry %d is damaged and cannot be recovered from the journal", errLogLost, m.bad)
	}
	if m.at.ConfigurationIndex == 0 { // a single-node cluster
		m.at.Configuration.Servers = []raft.Server{{ID: raft.ServerID(m.id), Address: raft.ServerAddress(s.cfg.LocalAddr)}}
		m.at.ConfigurationIndex = m.at.Index
	}
	sink, err := snaps.Create(1, m.at.Index, m.at.Term, m.at.Configuration, m.at.ConfigurationIndex, trans)
	if err != nil {
		return err
	}
	if err := change.WriteState(sink, m.state); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.log.Warn("Raft's files were damaged; recovering from the journal", "entry", m.bad, "index", m.state.Index)
	return d.DeleteRange(first, m.at.Index)
}

// logScan holds the progress of reading a possibly damaged log.
type mending struct {
	id       string
	state    *policy.State
	snapshot uint64            // index of the newest readable raft snapshot
	stale    bool              // the newest raft snapshot is unreadable, so a new one is needed
	at       raft.SnapshotMeta // the last entry whose effects state includes
	holds    bool              // state covers the log up to the last entry read
	guessed  bool              // covered.Term comes from an earlier entry
	bad      uint64            // index of the last damaged entry
	unsure   bool              // a damaged or missing entry may have changed the voters
}

// loadSnapshot reads the newest raft snapshot, and adopts its state if that is newer than the node's.
func (m *mending) begin(snaps raft.SnapshotStore) error {
	list, err := snaps.List()
	if err != nil || len(list) == 0 {
		return err
	}
	m.at = *list[0]
	_, r, err := snaps.Open(m.at.ID)
	if err == nil {
		var s *policy.State
		if s, err = change.ReadState(r); err == nil && m.state.Position().Before(s.Position()) {
			m.state = s
		}
		_ = r.Close()
	}
	if m.stale = err != nil; !m.stale {
		m.snapshot = m.at.Index
	}
	return nil
}

// isSingleNode reports whether this node is the state's only member, apart from agents.
func (m *mending) alone() bool {
	for id, other := range m.state.Members.All {
		if id != m.id && !other.Agent {
			return false
		}
	}
	return m.state.Members.Has(m.id)
}

// scanEntry reads the next entry and updates the scan, rewriting the entry if only its header is damaged.
func (m *mending) take(d disk, index uint64) error {
	var l raft.Log
	err := d.GetLog(index, &l)
	if errors.Is(err, errChecksum) && heal(&l, index, m.at.Term) {
		err = d.StoreLogs([]*raft.Log{&l})
	}
	intact := err == nil
	if !intact {
		if !mendable(err) {
			return err
		}
		m.bad = index
	}
	if index <= m.snapshot {
		return nil
	}
	if !intact && (l.Type != raft.LogCommand || !errors.Is(err, errChecksum)) {
		m.unsure = true
	}
	if index > m.state.Index && (!intact || l.Type == raft.LogCommand) {
		switch {
		case !m.alone():
			m.holds = false
		case intact:
			if m.state, _, err = applyEntry(m.state, &l); err != nil {
				return err
			}
		}
	}
	if !m.holds {
		return nil
	}
	m.at.Index, m.guessed = index, !intact
	if intact {
		m.at.Term = l.Term
		if l.Type == raft.LogConfiguration {
			m.at.Configuration, m.at.ConfigurationIndex, m.unsure = raft.DecodeConfiguration(l.Data), index, false
		}
	}
	return nil
}

// repairHeader restores an entry's damaged index, term or type, by trying their few possible values against the
// checksum. It reports whether it succeeded.
func heal(l *raft.Log, index, before uint64) bool {
	for _, term := range []uint64{l.Term, before} {
		for kind := raft.LogCommand; kind <= raft.LogConfiguration; kind++ {
			if bytes.Equal(l.Extensions, checksum(&raft.Log{Index: index, Term: term, Type: kind, Data: l.Data})) {
				l.Index, l.Term, l.Type = index, term, kind
				return true
			}
		}
	}
	return false
}

// isRepairable reports whether Raft failed because of the contents of its files, rather than a disk error.
func mendable(err error) bool {
	return errors.As(err, new(*damaged)) || errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, errLogLost) ||
		strings.Contains(err.Error(), "failed to load any existing snapshots") // Raft's wording
}
