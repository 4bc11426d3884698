package island

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Countdowns returns how soon verdicts may change, by check ID. The caller must not modify the result.
func (w *Watcher) Countdowns() map[string]units.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.countdown.remaining
}

// MovesWriters reports whether this node follows a promotion that its leader has missed, as one does that gets too few
// reports.
func (w *Watcher) MovesWriters() bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, writers := range w.view.writers.byPool {
		if writers.Primary != "" && w.last.lag.For == 0 {
			return true
		}
	}
	return false
}

// NoteVoterMoved tells an edge that MovesWriters is true on a voter, so that it looks at the votes although it is up to
// date.
func (w *Watcher) NoteVoterMoved() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.voterMovedAt = time.Now()
}

// NeedsVotes reports whether an edge cannot rely on the cluster's verdicts and primaries, or still departs from them.
func (w *Watcher) NeedsVotes() bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	in, v := w.last, w.view
	if in == nil {
		return false
	}

	departs := v.island.active(in) || v.writers.isolated(in) || len(v.writers.byPool) > 0
	return in.lag.For > 0 || departs || time.Since(w.voterMovedAt) <= freshFor
}
