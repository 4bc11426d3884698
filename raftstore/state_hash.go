package raftstore

import (
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// StateHash is the hash of the state at a position. It is the same on all nodes unless one has diverged.
type StateHash struct {
	At   policy.Position
	Hash uint64
}

const (
	keepHashes      = 1000        // how many recent changes nodes can compare
	hashStableAfter = time.Second // after this long, other nodes have a change too unless they lag
)

// hashHistory holds the hashes of the recently published states, in order of position.
type hashHistory struct {
	mu   sync.Mutex
	list []hashRecord
}

// hashRecord is a state hash with the time at which the state was published.
type hashRecord struct {
	StateHash
	publishedAt time.Time
}

// add records the hash of s, discarding the oldest records when the history is full.
func (l *hashHistory) add(s *policy.State) {
	next := hashRecord{StateHash{s.Position(), s.Hash()}, time.Now()}

	l.mu.Lock()
	defer l.mu.Unlock()

	if n := len(l.list); n > 0 && l.list[n-1].At == next.At { // the same state again
		return
	}
	if len(l.list) == 2*keepHashes {
		l.list = append(l.list[:0], l.list[keepHashes:]...)
	}
	l.list = append(l.list, next)
}

// HashAt returns the hash of the state at a position. It returns false if this node never published that position, or did
// so too long ago.
func (s *Store) HashAt(at policy.Position) (uint64, bool) {
	l := &s.holder.hashes

	l.mu.Lock()
	defer l.mu.Unlock()

	i, ok := slices.BinarySearchFunc(l.list, at, func(e hashRecord, at policy.Position) int {
		switch {
		case e.At == at:
			return 0
		case e.At.Before(at):
			return -1
		}
		return 1
	})
	if !ok {
		return 0, false
	}

	return l.list[i].Hash, true
}

// StableHash returns the newest state hash that other nodes should have reached by now. It returns false if there is none
// yet.
func (s *Store) StableHash() (StateHash, bool) {
	l := &s.holder.hashes
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, e := range slices.Backward(l.list) {
		if time.Since(e.publishedAt) >= hashStableAfter || i == 0 || i <= len(l.list)-keepHashes {
			return e.StateHash, e.At.Index > 0
		}
	}
	return StateHash{}, false
}
