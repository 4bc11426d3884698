package window

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// maxSkipped limits the states in a commitLog, which may have large zones of their own.
const maxSkipped = 32

// A commitLog holds the states that changed what secondaries get for steered names, until the tracker has recorded them.
// The publisher coalesces states, but a secondary may have got any of them from another node. It has its own lock, because
// Raft must not wait for the tracker.
type commitLog struct {
	mu     sync.Mutex
	states []*policy.State // in order
	flats  uint64          // the hash of the newest state's Flats
	newest policy.Position
	gap    policy.Position // states up to here may be missing
}

// NoteCommit must be called with the state after each commit. It is fast.
func (t *tracker) NoteCommit(s *policy.State) { t.commits.add(s, false) }

// NoteRestore must be called with each state that does not follow the one before by a single commit.
func (t *tracker) NoteRestore(s *policy.State) { t.commits.add(s, true) }

func (l *commitLog) add(s *policy.State, restored bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	changed := s.Flats.Sum() != l.flats
	l.flats, l.newest = s.Flats.Sum(), s.Position()

	switch {
	case restored || (changed && len(l.states) == maxSkipped):
		l.states, l.gap = nil, s.Position()
	case changed:
		l.states = append(l.states, s)
	}
}

// take returns the states between two positions, and whether those are all. It drops the states up to the second.
func (l *commitLog) take(after, before policy.Position) (between []*policy.State, complete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, s := range l.states {
		if after.Before(s.Position()) && s.Position().Before(before) {
			between = append(between, s)
		}
	}

	l.states = slices.DeleteFunc(l.states, func(s *policy.State) bool { return !before.Before(s.Position()) })
	return between, !after.Before(l.gap) && !l.newest.Before(before)
}
