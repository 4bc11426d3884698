package events

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// LastChange returns when the node's state or answers last changed, and a channel that is closed when they next do. Every
// event but a TTL window's counts as a change, and many changes have no event.
func (log *Log) LastChange() (time.Time, <-chan struct{}) {
	log.mu.Lock()
	defer log.mu.Unlock()
	return log.changedAt, log.changed
}

// NoteChange records a change that may have no event.
func (log *Log) NoteChange() {
	log.mu.Lock()
	defer log.mu.Unlock()
	log.noteChangeLocked()
}

// noteChangeLocked records a change. The caller must hold log.mu.
func (log *Log) noteChangeLocked() {
	log.changedAt = time.Now()
	close(log.changed)
	log.changed = make(chan struct{})
}

// differs reports whether two states differ in more than what changes all the time in a calm cluster. It names the
// exceptions, so that a new table counts without being listed.
func differs(old, next *policy.State) bool {
	s := *next

	// Bookkeeping.
	s.Index, s.Clock = old.Index, old.Clock
	s.Requests, s.RequestLog, s.Updates = old.Requests, old.RequestLog, old.Updates
	s.Staged, s.Schedules, s.Notified = old.Staged, old.Schedules, old.Notified

	// Reports that are repeated every few seconds. Loads reach the answers only through Sheds, and a signal that changes
	// its status has an event.
	s.Loads, s.Signals = old.Loads, old.Signals
	if sameLatencies(old, next) {
		s.Latencies = old.Latencies
	}

	return s.Hash() != old.Hash()
}

// sameLatencies reports whether two states have the same round-trip times, however often they have been reported.
func sameLatencies(old, next *policy.State) bool {
	if old.Latencies.Sum() == next.Latencies.Sum() {
		return true
	}

	same := func(a, b feed.RTT) bool {
		return a.Region == b.Region && a.Ms == b.Ms && a.FromBeacons() == b.FromBeacons()
	}
	for _, subject := range next.Latencies.Touched(old.Latencies) {
		before, _ := old.Latencies.Get(subject)
		after, _ := next.Latencies.Get(subject)
		if !slices.EqualFunc(before.Regions, after.Regions, same) {
			return false
		}
	}
	return true
}
