package raftstore

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// The leader stores each entry before it sends it, so its disk delays every verdict, several times over. All nodes store
// the same entries at about the same time, which makes their timings comparable.
const (
	slowWrite  = 500 * time.Millisecond
	diskWindow = 4               // the writes that a disk is judged by
	slowFor    = 5 * time.Second // a shorter run of slow writes is a hiccup
	largeWrite = 64 << 10        // bytes; a good disk may take long for more
)

// diskMeter times the writes to the log. The zero value is ready to use.
type diskMeter struct {
	mu        sync.Mutex
	took      []time.Duration // oldest first
	slowSince time.Time       // the start of the current run of slow writes, or zero
	ended     time.Time       // of the last write
}

// record adds a write that has just ended.
func (m *diskMeter) record(began time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.ended = time.Now()
	took := m.ended.Sub(began)
	m.took = append(m.took, took)
	if len(m.took) > diskWindow {
		m.took = m.took[1:]
	}

	if took < slowWrite {
		m.slowSince = time.Time{}
	} else if m.slowSince.IsZero() {
		m.slowSince = began
	}
}

// diskSpeed describes a node's recent writes.
type diskSpeed struct {
	Best  time.Duration `json:"best"`
	Worst time.Duration `json:"worst"`
	Slow  bool          `json:"slow,omitempty"` // all were slow, for at least slowFor
}

// isSlow reports whether a disk is known to be slow. d may be nil.
func (d *diskSpeed) isSlow() bool { return d != nil && d.Slow }

// beats reports whether a disk is known to be much faster than another. d may be nil.
func (d *diskSpeed) beats(other *diskSpeed) bool { return d != nil && 2*d.Worst <= other.Best }

// speed returns the speed of the disk, or nil if there have been too few writes.
func (m *diskMeter) speed() *diskSpeed {
	m.mu.Lock()
	defer m.mu.Unlock()

	if len(m.took) < diskWindow {
		return nil
	}

	best := slices.Min(m.took)
	return &diskSpeed{Best: best, Worst: slices.Max(m.took), Slow: best >= slowWrite && m.ended.Sub(m.slowSince) >= slowFor}
}

// inDoubt reports whether the last write was slow, and more are needed to judge the disk.
func (m *diskMeter) inDoubt() bool {
	slow := m.speed().isSlow()

	m.mu.Lock()
	defer m.mu.Unlock()
	return !slow && !m.slowSince.IsZero()
}

// meteredDisk passes the times of small writes to a meter.
type meteredDisk struct {
	disk
	meter *diskMeter
}

// StoreLogs implements raft.LogStore.
func (d meteredDisk) StoreLogs(logs []*raft.Log) error {
	size := 0
	for _, l := range logs {
		size += len(l.Data)
	}

	began := time.Now()
	err := d.disk.StoreLogs(logs)
	if err == nil && size <= largeWrite {
		d.meter.record(began)
	}
	return err
}

// SlowDisk returns the least time that this node's recent writes have taken if its disk is slow, and otherwise 0.
func (s *Store) SlowDisk() time.Duration {
	if d := s.writes.speed(); d.isSlow() {
		return d.Best
	}
	return 0
}

// fasterLeader returns the voter that this leader should hand over to because its disk is slow, if there is one. failed
// is keyed by server ID.
//
// The faster voters must be a majority. Otherwise commits would still wait for a slow disk, and so would the votes, which
// could then take longer than an election allows.
func (s *Store) fasterLeader(failed map[string]failedHandover) (successor, bool) {
	own := s.writes.speed()
	if !own.isSlow() || s.steppedAsideRecently() || importing(s.State(), s.Clock()) {
		return successor{}, false
	}

	faster := slices.DeleteFunc(s.readySuccessors(freshReport, failed), func(v successor) bool {
		return v.disk.isSlow() || !v.disk.beats(own)
	})
	if voters := len(s.otherVoters()) + 1; 2*len(faster) <= voters {
		return successor{}, false
	}

	_, links := s.links.states(s.cfg.ServerID)
	for _, v := range faster {
		if v.late < badLink && !v.loses(links) {
			return v, true
		}
	}
	return successor{}, false
}
